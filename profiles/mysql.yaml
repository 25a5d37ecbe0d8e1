name: mysql
images: [mysql, mysql-server, mariadb, percona-server]
commands: [mysqld, mariadbd]
holdsState: true
