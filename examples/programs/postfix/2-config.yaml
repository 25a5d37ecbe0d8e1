# /etc/postfix/main.cf
apiVersion: v1
kind: ConfigMap
metadata:
  name: postfix-config
  namespace: program-postfix
data:
  main.cf: |
    compatibility_level = 3.6
    maillog_file = /dev/stdout
    myhostname = mail.shop.test
    mydestination =
    alias_maps =
    inet_protocols = ipv4
    smtpd_peername_lookup = no
    mynetworks = 10.0.0.0/8 127.0.0.0/8
    smtpd_banner = $myhostname ESMTP v1
