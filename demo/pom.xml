<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>vmft</groupId>
    <artifactId>vmft-parent</artifactId>
    <version>2.0.0</version>
  </parent>
  <artifactId>vmft-demo</artifactId>
  <name>vmft: demos</name>

  <dependencies>
    <dependency>
      <groupId>vmft</groupId>
      <artifactId>vmft-cli</artifactId>
    </dependency>
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <!-- Tests run the guests: they have to be built before. -->
      <groupId>vmft</groupId>
      <artifactId>vmft-guest-images</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>vmft</groupId>
      <artifactId>vmft-testing</artifactId>
    </dependency>
  </dependencies>
</project>
