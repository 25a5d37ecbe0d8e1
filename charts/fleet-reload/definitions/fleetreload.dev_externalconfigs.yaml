# Made by hack/generate/crds.ts from the zod types in crds/: change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: externalconfigs.fleetreload.dev
spec:
  group: fleetreload.dev
  scope: Namespaced
  names:
    kind: ExternalConfig
    listKind: ExternalConfigList
    plural: externalconfigs
    singular: externalconfig
    shortNames:
      - xc
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Version
          type: string
          jsonPath: .status.version
        - name: Why
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: An ExternalConfig copies config from where it lives, such as Consul, into a ConfigMap or Secret, and keeps that up to date.
          type: object
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
              properties:
                name:
                  type: string
                  maxLength: 253
            spec:
              description: What is copied, from where, into what.
              type: object
              required:
                - from
                - to
              properties:
                from:
                  description: "Where the config lives: exactly one of http, consul, etcd, zookeeper, springCloudConfig, s3, gcs, appConfig, mlflow."
                  type: object
                  properties:
                    http:
                      description: One file from a web server. With an ETag, only a changed file is sent again.
                      type: object
                      required:
                        - address
                        - file
                      properties:
                        address:
                          description: Where the server is, such as https://config.example.com/shop/app.yaml.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/+,:=@]*)?(\\?[-A-Za-z0-9._~%/+,:=@&]*)?$")
                              message: address must be an http or https address without user and fragment, such as https://config.example.com/shop/app.yaml
                        file:
                          description: The key in the ConfigMap or Secret that gets the content, such as app.yaml.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: "file must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                        auth:
                          description: "The login to send. The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com."
                          type: object
                          required:
                            - type
                            - secret
                          properties:
                            type:
                              description: "Basic: a user and a password. Bearer: a token."
                              type: string
                              enum:
                                - Basic
                                - Bearer
                            secret:
                              description: "A Secret of the ExternalConfig's namespace: with the keys username and password for Basic, and token for Bearer."
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                        ca:
                          description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The ConfigMap's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            secret:
                              description: A Secret of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must be exactly one of configMap, secret
                        version:
                          description: Where the answer says its version. Without it, the version is the ETag.
                          type: object
                          properties:
                            header:
                              description: A header of the answer, such as X-Version.
                              type: string
                              maxLength: 128
                              x-kubernetes-validations:
                                - rule: self.matches("^[A-Za-z0-9-]+$")
                                  message: header must be the name of a header, such as X-Version
                            jsonPath:
                              description: A path in the JSON of the answer, such as $.meta.version.
                              type: string
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                  message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                          x-kubernetes-validations:
                            - rule: has(self.header) != has(self.jsonPath)
                              message: exactly one of header, jsonPath must be set
                        changedBy:
                          description: Where the answer says who changed the file.
                          type: object
                          properties:
                            header:
                              description: A header of the answer, such as X-Version.
                              type: string
                              maxLength: 128
                              x-kubernetes-validations:
                                - rule: self.matches("^[A-Za-z0-9-]+$")
                                  message: header must be the name of a header, such as X-Version
                            jsonPath:
                              description: A path in the JSON of the answer, such as $.meta.version.
                              type: string
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                  message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                          x-kubernetes-validations:
                            - rule: has(self.header) != has(self.jsonPath)
                              message: exactly one of header, jsonPath must be set
                    consul:
                      description: Keys of Consul. A change is known at once, by Consul's blocking queries.
                      type: object
                      required:
                        - address
                      properties:
                        address:
                          description: Where the server is, such as https://consul:8501.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an http or https address without user, query and fragment, such as https://consul:8501
                        key:
                          description: One key, such as shop/app.yaml. It becomes app.yaml.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches("[^/]$")
                              message: key must be a whole key, such as shop/app.yaml
                        prefix:
                          description: All keys below it, such as shop/. What follows the prefix is the name, with . for each /.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches("[^/]/$")
                              message: prefix must end in /, such as shop/
                        token:
                          description: "The token to send. The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com."
                          type: object
                          required:
                            - secret
                          properties:
                            secret:
                              description: A Secret of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                                - key
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                        ca:
                          description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The ConfigMap's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            secret:
                              description: A Secret of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must be exactly one of configMap, secret
                      x-kubernetes-validations:
                        - rule: has(self.key) != has(self.prefix)
                          message: consul must have exactly one of key, prefix
                    etcd:
                      description: Keys of etcd. A change is known at once, by a watch.
                      type: object
                      required:
                        - address
                      properties:
                        address:
                          description: Where the server is, such as https://etcd:2379.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an http or https address without user, query and fragment, such as https://etcd:2379
                        key:
                          description: One key, such as shop/app.yaml. It becomes app.yaml.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches("[^/]$")
                              message: key must be a whole key, such as shop/app.yaml
                        prefix:
                          description: All keys below it, such as shop/. What follows the prefix is the name, with . for each /.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches("[^/]/$")
                              message: prefix must end in /, such as shop/
                        certificate:
                          description: "The certificate to show, where the server asks for one. The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com."
                          type: object
                          required:
                            - secret
                          properties:
                            secret:
                              description: A Secret of the ExternalConfig's namespace, with the keys tls.crt and tls.key.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                        ca:
                          description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The ConfigMap's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            secret:
                              description: A Secret of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must be exactly one of configMap, secret
                      x-kubernetes-validations:
                        - rule: has(self.key) != has(self.prefix)
                          message: etcd must have exactly one of key, prefix
                    zookeeper:
                      description: Nodes of ZooKeeper. A change is known at once, by watches.
                      type: object
                      required:
                        - address
                      properties:
                        address:
                          description: Where the server is, such as tcp://zookeeper:2181. With tls:// the connection is encrypted.
                          type: string
                          maxLength: 300
                          x-kubernetes-validations:
                            - rule: self.matches("^(tcp|tls)://[-A-Za-z0-9._:[\\]]+:[0-9]{1,5}$")
                              message: address must be tcp:// or tls:// with a host and a port, such as tcp://zookeeper:2181
                        key:
                          description: One key, such as shop/app.yaml. It becomes app.yaml.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches("[^/]$")
                              message: key must be a whole key, such as shop/app.yaml
                        prefix:
                          description: All keys below it, such as shop/. What follows the prefix is the name, with . for each /.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches("[^/]/$")
                              message: prefix must end in /, such as shop/
                        login:
                          description: "The login. The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com."
                          type: object
                          required:
                            - secret
                          properties:
                            secret:
                              description: With the keys username and password.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                        ca:
                          description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The ConfigMap's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            secret:
                              description: A Secret of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must be exactly one of configMap, secret
                      x-kubernetes-validations:
                        - rule: has(self.key) != has(self.prefix)
                          message: zookeeper must have exactly one of key, prefix
                    springCloudConfig:
                      description: The properties of an application from a Spring Cloud Config Server, as one .properties file. The version is the server's Git commit.
                      type: object
                      required:
                        - address
                        - application
                      properties:
                        address:
                          description: Where the server is, such as http://config-server:8888.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an http or https address without user, query and fragment, such as http://config-server:8888
                        application:
                          description: spring.application.name, such as shop.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^[-A-Za-z0-9._,/]+$")
                              message: application must have letters, digits, -, _, ., / and , only
                        profile:
                          description: Its profiles, such as production or production,eu.
                          type: string
                          default: default
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^[-A-Za-z0-9._,/]+$")
                              message: profile must have letters, digits, -, _, ., / and , only
                        label:
                          description: A branch, tag or commit. Without it, the server's default.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^[-A-Za-z0-9._,/]+$")
                              message: label must have letters, digits, -, _, ., / and , only
                        file:
                          description: The key in the ConfigMap or Secret that gets the content, such as application.properties.
                          type: string
                          default: application.properties
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: "file must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                        auth:
                          description: "The login to send. The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com."
                          type: object
                          required:
                            - type
                            - secret
                          properties:
                            type:
                              description: "Basic: a user and a password. Bearer: a token."
                              type: string
                              enum:
                                - Basic
                                - Bearer
                            secret:
                              description: "A Secret of the ExternalConfig's namespace: with the keys username and password for Basic, and token for Bearer."
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                        ca:
                          description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The ConfigMap's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            secret:
                              description: A Secret of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must be exactly one of configMap, secret
                    s3:
                      description: One object of a bucket of S3, or of a compatible server such as MinIO. Only a changed object is sent again.
                      type: object
                      required:
                        - address
                        - region
                        - bucket
                        - key
                        - file
                        - credentials
                      properties:
                        address:
                          description: Where the server is, such as https://s3.eu-central-1.amazonaws.com.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an http or https address without user, query and fragment, such as https://s3.eu-central-1.amazonaws.com
                        region:
                          description: The region, such as eu-central-1.
                          type: string
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9-]+$")
                              message: region must be the name of a region, such as eu-central-1
                        ca:
                          description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The ConfigMap's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            secret:
                              description: A Secret of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must be exactly one of configMap, secret
                        bucket:
                          description: The bucket's name.
                          type: string
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9][a-z0-9._-]+$")
                              message: bucket must be the name of a bucket
                        key:
                          description: The object's key, such as shop/app.yaml.
                          type: string
                          minLength: 1
                          maxLength: 1024
                        file:
                          description: The key in the ConfigMap or Secret that gets the content, such as app.yaml.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: "file must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                        model:
                          description: "For an object that is too large for a ConfigMap: the file is the model.json that handle.model reads, with address, size and sha256 of the object. The sidecar fetches it."
                          type: object
                          required:
                            - name
                            - path
                          properties:
                            name:
                              description: The model's name, such as fraud.
                              type: string
                              minLength: 1
                              maxLength: 128
                            path:
                              description: Where the object belongs below the version's folder, such as 1/model.onnx.
                              type: string
                              minLength: 1
                              maxLength: 256
                        credentials:
                          description: "What requests are signed with: an access key, or a role. The Secret or ServiceAccount has to allow the server: its annotation fleetreload.dev/send-to is the origin of the address, such as https://s3.eu-central-1.amazonaws.com."
                          type: object
                          properties:
                            secret:
                              description: With the keys accessKeyId and secretAccessKey.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                            serviceAccount:
                              description: A ServiceAccount of the same namespace. Its annotation eks.amazonaws.com/role-arn names the AWS role. The chart's value externalConfig.awsServiceAccounts has to list it.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The ServiceAccount's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                          x-kubernetes-validations:
                            - rule: has(self.secret) != has(self.serviceAccount)
                              message: credentials must be exactly one of secret, serviceAccount
                    gcs:
                      description: One object of a bucket of Google Cloud Storage, with an HMAC key. Only a changed object is sent again.
                      type: object
                      required:
                        - bucket
                        - key
                        - file
                        - credentials
                      properties:
                        address:
                          description: Where the server is, such as https://storage.googleapis.com.
                          type: string
                          default: https://storage.googleapis.com
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an http or https address without user, query and fragment, such as https://storage.googleapis.com
                        ca:
                          description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The ConfigMap's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            secret:
                              description: A Secret of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must be exactly one of configMap, secret
                        bucket:
                          description: The bucket's name.
                          type: string
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9][a-z0-9._-]+$")
                              message: bucket must be the name of a bucket
                        key:
                          description: The object's key, such as shop/app.yaml.
                          type: string
                          minLength: 1
                          maxLength: 1024
                        file:
                          description: The key in the ConfigMap or Secret that gets the content, such as app.yaml.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: "file must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                        model:
                          description: "For an object that is too large for a ConfigMap: the file is the model.json that handle.model reads, with address, size and sha256 of the object. The sidecar fetches it."
                          type: object
                          required:
                            - name
                            - path
                          properties:
                            name:
                              description: The model's name, such as fraud.
                              type: string
                              minLength: 1
                              maxLength: 128
                            path:
                              description: Where the object belongs below the version's folder, such as 1/model.onnx.
                              type: string
                              minLength: 1
                              maxLength: 256
                        credentials:
                          description: "What requests are signed with. The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com."
                          type: object
                          required:
                            - secret
                          properties:
                            secret:
                              description: With the keys accessKeyId and secretAccessKey.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                    appConfig:
                      description: A configuration profile of AWS AppConfig, as it is deployed to an environment. It is asked no more often than AWS wants.
                      type: object
                      required:
                        - address
                        - region
                        - application
                        - environment
                        - profile
                        - file
                        - credentials
                      properties:
                        address:
                          description: Where the server is, such as https://appconfigdata.eu-central-1.amazonaws.com.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an http or https address without user, query and fragment, such as https://appconfigdata.eu-central-1.amazonaws.com
                        region:
                          description: The region, such as eu-central-1.
                          type: string
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9-]+$")
                              message: region must be the name of a region, such as eu-central-1
                        application:
                          description: The name or the id of the application.
                          type: string
                          minLength: 1
                          maxLength: 128
                        environment:
                          description: The name or the id of the environment.
                          type: string
                          minLength: 1
                          maxLength: 128
                        profile:
                          description: The name or the id of the configuration profile.
                          type: string
                          minLength: 1
                          maxLength: 128
                        file:
                          description: The key in the ConfigMap or Secret that gets the content, such as app.yaml.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: "file must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                        credentials:
                          description: "What requests are signed with: an access key, or a role. The Secret or ServiceAccount has to allow the server: its annotation fleetreload.dev/send-to is the origin of the address, such as https://s3.eu-central-1.amazonaws.com."
                          type: object
                          properties:
                            secret:
                              description: With the keys accessKeyId and secretAccessKey.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                            serviceAccount:
                              description: A ServiceAccount of the same namespace. Its annotation eks.amazonaws.com/role-arn names the AWS role. The chart's value externalConfig.awsServiceAccounts has to list it.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The ServiceAccount's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                          x-kubernetes-validations:
                            - rule: has(self.secret) != has(self.serviceAccount)
                              message: credentials must be exactly one of secret, serviceAccount
                        ca:
                          description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The ConfigMap's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            secret:
                              description: A Secret of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must be exactly one of configMap, secret
                    mlflow:
                      description: Which version an alias of a registered model of MLflow means, as the model.json that handle.model reads.
                      type: object
                      required:
                        - address
                        - model
                        - alias
                      properties:
                        address:
                          description: Where the server is, such as http://mlflow:5000.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an http or https address without user, query and fragment, such as http://mlflow:5000
                        model:
                          description: The registered model, such as fraud.
                          type: string
                          minLength: 1
                          maxLength: 256
                        alias:
                          description: Its alias, such as champion.
                          type: string
                          minLength: 1
                          maxLength: 256
                        file:
                          description: The key in the ConfigMap or Secret that gets the content, such as model.json.
                          type: string
                          default: model.json
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: "file must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                        auth:
                          description: "The login to send. The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com."
                          type: object
                          required:
                            - type
                            - secret
                          properties:
                            type:
                              description: "Basic: a user and a password. Bearer: a token."
                              type: string
                              enum:
                                - Basic
                                - Bearer
                            secret:
                              description: "A Secret of the ExternalConfig's namespace: with the keys username and password for Basic, and token for Bearer."
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                        ca:
                          description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The ConfigMap's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            secret:
                              description: A Secret of the ExternalConfig's namespace.
                              type: object
                              required:
                                - name
                              properties:
                                name:
                                  description: The Secret's name.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "name must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: The key in it.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must be exactly one of configMap, secret
                  x-kubernetes-validations:
                    - rule: "[has(self.http), has(self.consul), has(self.etcd), has(self.zookeeper), has(self.springCloudConfig), has(self.s3), has(self.gcs), has(self.appConfig), has(self.mlflow)].filter(given, given).size() == 1"
                      message: from must be exactly one of http, consul, etcd, zookeeper, springCloudConfig, s3, gcs, appConfig, mlflow
                to:
                  description: What it is copied into. The ExternalConfig makes the object, and never takes over one that is there already.
                  type: object
                  properties:
                    configMap:
                      description: A ConfigMap of the same namespace.
                      type: object
                      required:
                        - name
                      properties:
                        name:
                          description: The ConfigMap's name.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                              message: "name must be an object's name: lower case letters, digits, - and ."
                    secret:
                      description: A Secret of the same namespace, of the type Opaque.
                      type: object
                      required:
                        - name
                      properties:
                        name:
                          description: The Secret's name.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                              message: "name must be an object's name: lower case letters, digits, - and ."
                  x-kubernetes-validations:
                    - rule: has(self.configMap) != has(self.secret)
                      message: to must be exactly one of configMap, secret
                refresh:
                  description: How often a server is asked that is not watched. A duration from 1s to 24h.
                  type: string
                  default: 30s
                  maxLength: 32
                  x-kubernetes-validations:
                    - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('24h')
                      message: refresh must be a duration such as 30s or 1h30m, from 1s to 24h
                refreshOn:
                  description: Webhooks and brokers that can start a refresh at once. The content of their messages never gets into the ConfigMap.
                  type: array
                  maxItems: 4
                  items:
                    type: object
                    properties:
                      webhook:
                        description: POST /look/NAMESPACE/NAME, signed by that Secret as GitHub, Gitea and MLflow sign.
                        type: object
                        required:
                          - secret
                        properties:
                          secret:
                            description: A Secret of the same namespace, with the key webhookSecret.
                            type: object
                            required:
                              - name
                            properties:
                              name:
                                description: The Secret's name.
                                type: string
                                minLength: 1
                                maxLength: 253
                                x-kubernetes-validations:
                                  - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                    message: "name must be an object's name: lower case letters, digits, - and ."
                          contains:
                            description: Only messages with this text count, such as shop/app.yaml. Without it, all do.
                            type: string
                            minLength: 1
                            maxLength: 256
                      kafka:
                        description: A topic of Kafka.
                        type: object
                        required:
                          - address
                          - topic
                        properties:
                          address:
                            description: Where the server is, such as tcp://kafka:9092. With tls:// the connection is encrypted.
                            type: string
                            maxLength: 300
                            x-kubernetes-validations:
                              - rule: self.matches("^(tcp|tls)://[-A-Za-z0-9._:[\\]]+:[0-9]{1,5}$")
                                message: address must be tcp:// or tls:// with a host and a port, such as tcp://kafka:9092
                          topic:
                            description: The topic, such as config-changes.
                            type: string
                            minLength: 1
                            maxLength: 249
                          contains:
                            description: Only messages with this text count, such as shop/app.yaml. Without it, all do.
                            type: string
                            minLength: 1
                            maxLength: 256
                          login:
                            description: "The login. The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com."
                            type: object
                            required:
                              - secret
                            properties:
                              secret:
                                description: With the keys username and password.
                                type: object
                                required:
                                  - name
                                properties:
                                  name:
                                    description: The Secret's name.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                        message: "name must be an object's name: lower case letters, digits, - and ."
                          mechanism:
                            description: How the login is sent.
                            type: string
                            enum:
                              - PLAIN
                              - SCRAM-SHA-256
                              - SCRAM-SHA-512
                            default: SCRAM-SHA-512
                          certificate:
                            description: "The certificate to show, where the server asks for one. The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com."
                            type: object
                            required:
                              - secret
                            properties:
                              secret:
                                description: A Secret of the ExternalConfig's namespace, with the keys tls.crt and tls.key.
                                type: object
                                required:
                                  - name
                                properties:
                                  name:
                                    description: The Secret's name.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                        message: "name must be an object's name: lower case letters, digits, - and ."
                          ca:
                            description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                            type: object
                            properties:
                              configMap:
                                description: A ConfigMap of the ExternalConfig's namespace.
                                type: object
                                required:
                                  - name
                                properties:
                                  name:
                                    description: The ConfigMap's name.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                        message: "name must be an object's name: lower case letters, digits, - and ."
                                  key:
                                    description: The key in it.
                                    type: string
                                    default: ca.crt
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                        message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                              secret:
                                description: A Secret of the ExternalConfig's namespace.
                                type: object
                                required:
                                  - name
                                properties:
                                  name:
                                    description: The Secret's name.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                        message: "name must be an object's name: lower case letters, digits, - and ."
                                  key:
                                    description: The key in it.
                                    type: string
                                    default: ca.crt
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                        message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            x-kubernetes-validations:
                              - rule: has(self.configMap) != has(self.secret)
                                message: ca must be exactly one of configMap, secret
                      rabbitmq:
                        description: An exchange of RabbitMQ, such as that of Spring Cloud Bus. A queue is created for it, and is deleted when the connection ends.
                        type: object
                        required:
                          - address
                          - exchange
                        properties:
                          address:
                            description: Where the server is, such as tcp://rabbitmq:5672. With tls:// the connection is encrypted.
                            type: string
                            maxLength: 300
                            x-kubernetes-validations:
                              - rule: self.matches("^(tcp|tls)://[-A-Za-z0-9._:[\\]]+:[0-9]{1,5}$")
                                message: address must be tcp:// or tls:// with a host and a port, such as tcp://rabbitmq:5672
                          vhost:
                            description: The virtual host.
                            type: string
                            default: /
                            minLength: 1
                            maxLength: 255
                          exchange:
                            description: The exchange, such as springCloudBus.
                            type: string
                            minLength: 1
                            maxLength: 255
                          routingKey:
                            description: "Selects the messages to receive. # stands for all."
                            type: string
                            default: "#"
                            minLength: 1
                            maxLength: 255
                          contains:
                            description: Only messages with this text count, such as shop/app.yaml. Without it, all do.
                            type: string
                            minLength: 1
                            maxLength: 256
                          login:
                            description: "The login. The Secret has to say so itself: its annotation fleetreload.dev/send-to is the origin of address, such as https://config.example.com."
                            type: object
                            required:
                              - secret
                            properties:
                              secret:
                                description: With the keys username and password.
                                type: object
                                required:
                                  - name
                                properties:
                                  name:
                                    description: The Secret's name.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                        message: "name must be an object's name: lower case letters, digits, - and ."
                          ca:
                            description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                            type: object
                            properties:
                              configMap:
                                description: A ConfigMap of the ExternalConfig's namespace.
                                type: object
                                required:
                                  - name
                                properties:
                                  name:
                                    description: The ConfigMap's name.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                        message: "name must be an object's name: lower case letters, digits, - and ."
                                  key:
                                    description: The key in it.
                                    type: string
                                    default: ca.crt
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                        message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                              secret:
                                description: A Secret of the ExternalConfig's namespace.
                                type: object
                                required:
                                  - name
                                properties:
                                  name:
                                    description: The Secret's name.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                        message: "name must be an object's name: lower case letters, digits, - and ."
                                  key:
                                    description: The key in it.
                                    type: string
                                    default: ca.crt
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                        message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            x-kubernetes-validations:
                              - rule: has(self.configMap) != has(self.secret)
                                message: ca must be exactly one of configMap, secret
                      sqs:
                        description: "A queue of AWS SQS, with events of S3 or of SNS, or with messages of your own. It must be for this alone: what was read is deleted."
                        type: object
                        required:
                          - queue
                          - region
                          - credentials
                        properties:
                          queue:
                            description: The queue's URL, such as https://sqs.eu-central-1.amazonaws.com/123456789012/shop.
                            type: string
                            maxLength: 1024
                            x-kubernetes-validations:
                              - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+/[-A-Za-z0-9_./]+$")
                                message: queue must be the URL of a queue, such as https://sqs.eu-central-1.amazonaws.com/123456789012/shop
                          region:
                            description: The region, such as eu-central-1.
                            type: string
                            maxLength: 64
                            x-kubernetes-validations:
                              - rule: self.matches("^[a-z0-9-]+$")
                                message: region must be the name of a region, such as eu-central-1
                          credentials:
                            description: "What requests are signed with: an access key, or a role. The Secret or ServiceAccount has to allow the server: its annotation fleetreload.dev/send-to is the origin of the address, such as https://s3.eu-central-1.amazonaws.com."
                            type: object
                            properties:
                              secret:
                                description: With the keys accessKeyId and secretAccessKey.
                                type: object
                                required:
                                  - name
                                properties:
                                  name:
                                    description: The Secret's name.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                        message: "name must be an object's name: lower case letters, digits, - and ."
                              serviceAccount:
                                description: A ServiceAccount of the same namespace. Its annotation eks.amazonaws.com/role-arn names the AWS role. The chart's value externalConfig.awsServiceAccounts has to list it.
                                type: object
                                required:
                                  - name
                                properties:
                                  name:
                                    description: The ServiceAccount's name.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                        message: "name must be an object's name: lower case letters, digits, - and ."
                            x-kubernetes-validations:
                              - rule: has(self.secret) != has(self.serviceAccount)
                                message: credentials must be exactly one of secret, serviceAccount
                          contains:
                            description: Only messages with this text count, such as shop/app.yaml. Without it, all do.
                            type: string
                            minLength: 1
                            maxLength: 256
                          ca:
                            description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                            type: object
                            properties:
                              configMap:
                                description: A ConfigMap of the ExternalConfig's namespace.
                                type: object
                                required:
                                  - name
                                properties:
                                  name:
                                    description: The ConfigMap's name.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                        message: "name must be an object's name: lower case letters, digits, - and ."
                                  key:
                                    description: The key in it.
                                    type: string
                                    default: ca.crt
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                        message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                              secret:
                                description: A Secret of the ExternalConfig's namespace.
                                type: object
                                required:
                                  - name
                                properties:
                                  name:
                                    description: The Secret's name.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                        message: "name must be an object's name: lower case letters, digits, - and ."
                                  key:
                                    description: The key in it.
                                    type: string
                                    default: ca.crt
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                        message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            x-kubernetes-validations:
                              - rule: has(self.configMap) != has(self.secret)
                                message: ca must be exactly one of configMap, secret
                    x-kubernetes-validations:
                      - rule: "[has(self.webhook), has(self.kafka), has(self.rabbitmq), has(self.sqs)].filter(given, given).size() == 1"
                        message: an entry of refreshOn must be exactly one of webhook, kafka, rabbitmq, sqs
            status:
              description: What was copied last.
              type: object
              properties:
                version:
                  description: What the server calls the content, such as a Git commit.
                  type: string
                  maxLength: 256
                changedBy:
                  description: Who changed it, where the server says so.
                  type: string
                  maxLength: 256
                changedAt:
                  description: When the ConfigMap or Secret was last written.
                  type: string
                  format: date-time
                conditions:
                  description: Ready, as kubectl wait, Argo CD, Flux and Helm read it. While it is False, the last content stays.
                  type: array
                  maxItems: 1
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                    properties:
                      type:
                        description: Whether the ConfigMap or Secret has what the server has.
                        type: string
                        enum:
                          - Ready
                      status:
                        description: Whether the condition is met.
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      observedGeneration:
                        description: The generation of the spec that this condition describes.
                        type: integer
                        minimum: 0
                      lastTransitionTime:
                        description: When status changed last.
                        type: string
                        format: date-time
                      reason:
                        description: The reason in one word, for programs.
                        type: string
                        minLength: 1
                        maxLength: 64
                        x-kubernetes-validations:
                          - rule: self.matches("^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$")
                            message: reason must be one word
                      message:
                        description: The reason in words, for people.
                        type: string
                        maxLength: 512
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
