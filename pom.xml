<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>vmft</groupId>
  <artifactId>vmft-parent</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>vmft</name>
  <description>A fault-tolerant virtual machine: two hypervisors run one guest in lockstep.</description>

  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <!-- Dependencies point one way: each module may use only those above it. -->
  <modules>
    <module>testing</module>
    <module>core</module>
    <module>guest-images</module>
    <module>hypervisor</module>
    <module>tls</module>
    <module>logging-channel</module>
    <module>test-and-set</module>
    <module>shared-disk</module>
    <module>network</module>
    <module>replica</module>
    <module>host</module>
    <module>simulator</module>
    <module>cli</module>
    <module>demo</module>
  </modules>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>

    <!-- Libraries: the newest version that runs on Java 17. -->
    <netty.version>4.2.22.Final</netty.version>
    <protobuf.version>4.37.1</protobuf.version>
    <ratis.version>3.3.0</ratis.version>
    <jna.version>5.19.1</jna.version>
    <jackson.version>2.23.1</jackson.version>
    <uplot.version>1.6.30</uplot.version>
    <picocli.version>4.7.7</picocli.version>
    <zstd.version>1.6.0-1</zstd.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <prometheus.version>1.10.0</prometheus.version>
    <pgjdbc.version>42.7.15</pgjdbc.version>
    <slf4j.version>2.0.20</slf4j.version>
    <junit.version>5.14.4</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <archunit.version>1.5.0</archunit.version>
    <japicmp.version>0.27.0</japicmp.version>
    <jmh.version>1.37</jmh.version>

    <!-- Tools of the build. Error Prone 2.42.0 is the last that runs on a Java 17 compiler. -->
    <errorprone.version>2.42.0</errorprone.version>
    <!-- Mere style: a @return alone is summary enough, an operator table is known, old switches may stay, an
         enum's ordinal may index an array; and the annotation of format methods would be one more library. -->
    <errorprone.off>-Xep:MissingSummary:OFF -Xep:OperatorPrecedence:OFF -Xep:StatementSwitchToExpressionSwitch:OFF -Xep:AnnotateFormatMethod:OFF -Xep:EnumOrdinal:OFF</errorprone.off>
    <warnings.fail>true</warnings.fail>
    <google-java-format.version>1.28.0</google-java-format.version>
    <spotless.plugin.version>3.11.0</spotless.plugin.version>
    <compiler.plugin.version>3.16.0</compiler.plugin.version>
    <surefire.plugin.version>3.6.1</surefire.plugin.version>
    <jar.plugin.version>3.5.1</jar.plugin.version>
    <source.plugin.version>3.3.1</source.plugin.version>
    <javadoc.plugin.version>3.12.0</javadoc.plugin.version>
    <dependency.plugin.version>3.11.0</dependency.plugin.version>
    <exec.plugin.version>3.6.4</exec.plugin.version>
    <!-- May be older than the library. -->
    <protoc.version>4.36.2</protoc.version>
    <!-- The last that run on the Maven 3.8 of Debian 12: surefire 3.6, exec 3.6, protobuf 3. -->
    <protobuf.plugin.version>3.10.2</protobuf.plugin.version>

    <!-- The launcher sets it to the release and the commit that it builds. -->
    <vmft.version>${project.version}</vmft.version>
    <!-- The time of every file in a jar, so that two builds of one commit are equal. -->
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <!-- How many classes of a module are tested at once. Most tests compute on one core, or wait. -->
    <test.processes>2</test.processes>
    <!-- Tests with this tag run only when they are named, or with -Dtest.without=none: CI has 20 minutes. -->
    <test.without>slow</test.without>
    <!-- JVM options of the tests. Few of them run for long enough to repay what C2 costs. -->
    <test.jvm.options>-Xshare:auto -XX:+UseSerialGC -XX:TieredStopAtLevel=1</test.jvm.options>
    <!-- What the JDK in use asks for besides: see the profiles. -->
    <jdk.jvm.options></jdk.jvm.options>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-testing</artifactId>
        <version>${project.version}</version>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-core</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-replica</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-host</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-core</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-hypervisor</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
        <scope>test</scope>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-tls</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-logging-channel</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-test-and-set</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-shared-disk</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-network</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-hypervisor</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-simulator</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>vmft</groupId>
        <artifactId>vmft-cli</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-java</artifactId>
        <version>${protobuf.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-grpc</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-server</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-client</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-metrics-default</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>net.java.dev.jna</groupId>
        <artifactId>jna</artifactId>
        <version>${jna.version}</version>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson.core</groupId>
        <artifactId>jackson-databind</artifactId>
        <version>${jackson.version}</version>
      </dependency>
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>uplot</artifactId>
        <version>${uplot.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.luben</groupId>
        <artifactId>zstd-jni</artifactId>
        <version>${zstd.version}</version>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-model</artifactId>
        <version>${prometheus.version}</version>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-exposition-textformats</artifactId>
        <version>${prometheus.version}</version>
      </dependency>
      <dependency>
        <groupId>org.postgresql</groupId>
        <artifactId>postgresql</artifactId>
        <version>${pgjdbc.version}</version>
        <exclusions>
          <!-- Only annotations. -->
          <exclusion>
            <groupId>org.checkerframework</groupId>
            <artifactId>checker-qual</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>${hdrhistogram.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-nop</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit-junit5</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-core</artifactId>
        <version>${jmh.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>${spotless.plugin.version}</version>
          <configuration>
            <java>
              <includes>
                <include>src/*/java/**/*.java</include>
              </includes>
              <googleJavaFormat>
                <version>${google-java-format.version}</version>
              </googleJavaFormat>
            </java>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>${jar.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>${dependency.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>${exec.plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>${protobuf.plugin.version}</version>
          <configuration>
            <protoc>${protoc.version}</protoc>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>${compiler.plugin.version}</version>
        <configuration>
          <compilerArgs>
            <!-- Joins strings without method handles, which the JVM would create anew in each start. -->
            <arg>-XDstringConcat=inline</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>${surefire.plugin.version}</version>
        <configuration>
          <forkCount>${test.processes}</forkCount>
          <excludedGroups>${test.without}</excludedGroups>
          <!-- Native libraries are unpacked there; many servers forbid to run them in /tmp. -->
          <argLine>${test.jvm.options} ${jdk.jvm.options} "-DZstdTempFolder=${project.build.directory}"</argLine>
          <trimStackTrace>false</trimStackTrace>
          <environmentVariables>
            <!-- Tests, and the processes that they start, find the same files as under the launcher. -->
            <VMFT_NATIVE>${project.basedir}/../hypervisor/target/native</VMFT_NATIVE>
            <VMFT_GUESTS>${project.basedir}/../guest-images/build</VMFT_GUESTS>
            <XDG_DATA_HOME>${project.build.directory}/data</XDG_DATA_HOME>
          </environmentVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Error Prone, compiler warnings and the format check run in every build except the launcher's quick one. The compiler
           runs in Maven's process, which is warm after the first modules; .mvn/jvm.config opens it to Error Prone. -->
      <id>checks</id>
      <activation>
        <property>
          <name>!vmft.quick</name>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <showWarnings>true</showWarnings>
              <failOnWarning>${warnings.fail}</failOnWarning>
              <compilerArgs combine.children="append">
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <!-- classfile only finds that jars of libraries name annotations which they do not bring along. -->
                <arg>-Xlint:all,-processing,-serial,-options,-try,-classfile</arg>
                <!-- A record may hold bytes: it is a value by agreement, never changed after construction. -->
                <arg>-Xplugin:ErrorProne -Xep:ArrayRecordComponent:OFF -XepDisableWarningsInGeneratedCode -XepExcludedPaths:.*/target/generated-sources/.* ${errorprone.off}</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path>
                  <groupId>com.google.errorprone</groupId>
                  <artifactId>error_prone_core</artifactId>
                  <version>${errorprone.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
          </plugin>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution>
                <phase>process-sources</phase>
                <goals>
                  <goal>check</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Each JDK adds warnings of its own. Those of Java 17, which CI uses, fail the build; a newer compiler only prints them. -->
      <id>jdk-with-more-warnings</id>
      <activation>
        <jdk>[18,)</jdk>
      </activation>
      <properties>
        <warnings.fail>false</warnings.fail>
      </properties>
    </profile>
    <profile>
      <!-- These releases warn about what JNA and Netty do unless told; older ones refuse the options. -->
      <id>jdk-that-warns</id>
      <activation>
        <jdk>[23,)</jdk>
      </activation>
      <properties>
        <jdk.jvm.options>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</jdk.jvm.options>
      </properties>
    </profile>
  </profiles>
</project>
