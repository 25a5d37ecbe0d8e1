# /etc/varnish
apiVersion: v1
kind: ConfigMap
metadata:
  name: varnish-config
  namespace: program-varnish
data:
  default.vcl: |
    vcl 4.1;
    backend default none;
    sub vcl_recv { return (synth(200)); }
    sub vcl_synth { set resp.body = "v1"; return (deliver); }
