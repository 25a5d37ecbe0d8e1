# /etc/bind
apiVersion: v1
kind: ConfigMap
metadata:
  name: bind-config
  namespace: program-bind
data:
  named.conf: |
    include "/etc/rndc/rndc.key";
    controls { inet 127.0.0.1 allow { localhost; } keys { rndc-key; }; };
    options {
      directory "/var/cache/bind";
      recursion no;
      dnssec-validation no;
    };
    zone "shop.test" { type primary; file "/etc/bind/shop.test.zone"; };
  shop.test.zone: |
    $TTL 60
    @ IN SOA ns admin ( 1 60 60 600 60 )
    @ IN NS ns
    ns IN A 192.0.2.1
    version IN TXT "v1"
