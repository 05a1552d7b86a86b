<?php
define('DB_NAME', 'wordpress');
define('DB_USER', 'www-data');
define('DB_PASSWORD', '');
define('WP_CONTENT_DIR', '/var/lib/wordpress/wp-content');
// Delete these lines if the machine may reach the internet and its own public address.
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
