#!/bin/bash
## Read ExternalConfigs from Consul, ZooKeeper and others (needs Go and Java)
# partners.sh: ExternalConfigs with the real servers that they copy from, which are built once. Needs Debian, Go, python3, Java, Maven and 2 GB of disk.
. "$(dirname "$0")/../make/lib.sh"
needs packages
packages
cd "$ROOT"
for server in consul etcd kafka keycloak ministack nginx rabbitmq spring-config zookeeper; do progress "$server" test/third-party/partners/install.sh $server; done
node --test --test-concurrency=1 test/third-party/partners/*.test.ts
