# WordPress and MariaDB, each in its own container. The images are for amd64, so the machine is, too.
#
#   examples/build-image mariadb debian mariadb-server
#   examples/build-image wordpress debian wordpress wordpress-theme-twentytwentyfive php-xml
#   ./vmft up blog --file examples/blog/compose.yaml --detach
services:
  web:
    image: ../images:wordpress
    command: [sh, -c, '. /etc/apache2/envvars; mkdir -p $$APACHE_RUN_DIR; rm -f $$APACHE_PID_FILE; exec apache2 -D FOREGROUND']
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_USER: example
      WORDPRESS_DB_PASSWORD: example
      WORDPRESS_DB_NAME: example
    volumes:
      - ../wordpress/apache.conf:/etc/apache2/sites-available/000-default.conf:ro
      - ../wordpress/config-default.php:/etc/wordpress/config-default.php:ro
      - content:/var/lib/wordpress/wp-content
    ports:
      - "8086:80"
    depends_on:
      db:
        condition: service_healthy

  db:
    image: ../images:mariadb
    command:
      - sh
      - -ec
      - |
        install -d -o mysql /run/mysqld /var/lib/mysql
        [ -d /var/lib/mysql/mysql ] || mariadb-install-db --user=mysql --skip-test-db
        exec mariadbd --user=mysql --bind-address=0.0.0.0 --skip-name-resolve --init-file=/init.sql
    volumes:
      - ../mariadb/init.sql:/init.sql:ro
      - posts:/var/lib/mysql
    healthcheck:
      test: [CMD, mariadb-admin, ping]
      start_period: 1m
      start_interval: 2s

volumes:
  content:
  posts:
