# /usr/local/apache2/conf/httpd.conf
apiVersion: v1
kind: ConfigMap
metadata:
  name: httpd-config
  namespace: program-httpd
data:
  version: v1
  httpd.conf: |
    ServerRoot /usr/local/apache2
    ServerName localhost
    PidFile logs/httpd.pid
    DefaultRuntimeDir logs
    Listen 80
    LoadModule mpm_event_module modules/mod_mpm_event.so
    LoadModule authz_core_module modules/mod_authz_core.so
    LoadModule dir_module modules/mod_dir.so
    User www-data
    Group www-data
    DocumentRoot /usr/local/apache2/htdocs
    ErrorLog /proc/self/fd/2
    CustomLog /proc/self/fd/1 "%h %l %u %t \"%r\" %>s %b"
    DirectoryIndex v1.html
