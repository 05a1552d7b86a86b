<?php
define('DB_HOST', getenv('WORDPRESS_DB_HOST') ?: 'localhost');
define('DB_NAME', getenv('WORDPRESS_DB_NAME') ?: 'wordpress');
define('DB_USER', getenv('WORDPRESS_DB_USER') ?: 'www-data');
define('DB_PASSWORD', getenv('WORDPRESS_DB_PASSWORD') ?: '');
define('WP_CONTENT_DIR', '/var/lib/wordpress/wp-content');
// Delete these lines if the machine may reach the internet and its own public address.
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
