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
    categories:
      - fleetreload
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
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: An ExternalConfig copies config from an external server, such as Consul, into a ConfigMap or Secret and keeps it up to date.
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
              description: The source and destination of the copy.
              type: object
              required:
                - from
                - to
              properties:
                from:
                  description: The server to copy config from. Specify exactly one of http, consul, etcd, zookeeper, springCloudConfig, s3, gcs, appConfig, mlflow.
                  type: object
                  properties:
                    http:
                      description: Copies a file from a web server. If the server supports ETags, the file is only downloaded when it changes.
                      type: object
                      required:
                        - address
                        - file
                      properties:
                        address:
                          description: The address of the server, such as https://config.example.com/shop/app.yaml.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/+,:=@]*)?(\\?[-A-Za-z0-9._~%/+,:=@&]*)?$")
                              message: address must be an HTTP or HTTPS URL with no credentials or fragment, such as https://config.example.com/shop/app.yaml
                        file:
                          description: The key in the ConfigMap or Secret to store the content under, such as app.yaml.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: file must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                        auth:
                          description: The credentials to send. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://config.example.com. For OAuth2, add the token server's origin after a comma.
                          type: object
                          required:
                            - type
                            - secret
                          properties:
                            type:
                              description: The type of login. Basic sends a username and password, and Bearer sends a token. OAuth2 gets a token with client credentials. Certificate presents a TLS client certificate.
                              type: string
                              enum:
                                - Basic
                                - Bearer
                                - OAuth2
                                - Certificate
                            secret:
                              description: A Secret in the ExternalConfig's namespace. Its keys are username and password for Basic; token for Bearer; clientId, clientSecret and tokenUrl for OAuth2; tls.crt and tls.key for Certificate.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                            oauth2:
                              description: Options for the type OAuth2.
                              type: object
                              properties:
                                scopes:
                                  description: The scopes to request.
                                  type: array
                                  maxItems: 16
                                  items:
                                    type: string
                                    minLength: 1
                                    maxLength: 256
                                  x-kubernetes-list-type: set
                                endpointParams:
                                  description: Additional parameters of the token request, such as audience.
                                  type: array
                                  maxItems: 8
                                  items:
                                    type: object
                                    required:
                                      - name
                                      - value
                                    properties:
                                      name:
                                        description: The parameter's name.
                                        type: string
                                        minLength: 1
                                        maxLength: 64
                                      value:
                                        description: The parameter's value. Do not use this for secrets.
                                        type: string
                                        maxLength: 512
                                  x-kubernetes-list-type: map
                                  x-kubernetes-list-map-keys:
                                    - name
                                ca:
                                  description: PEM-encoded CA certificates for the token server. Defaults to the publicly trusted CAs.
                                  type: object
                                  properties:
                                    configMap:
                                      description: A ConfigMap in the ExternalConfig's namespace.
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
                                              message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                        key:
                                          description: The key to select.
                                          type: string
                                          default: ca.crt
                                          minLength: 1
                                          maxLength: 253
                                          x-kubernetes-validations:
                                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                              message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                                    secret:
                                      description: A Secret in the ExternalConfig's namespace.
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
                                              message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                        key:
                                          description: The key to select.
                                          type: string
                                          default: ca.crt
                                          minLength: 1
                                          maxLength: 253
                                          x-kubernetes-validations:
                                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                              message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                                  x-kubernetes-validations:
                                    - rule: has(self.configMap) != has(self.secret)
                                      message: ca must specify exactly one of configMap or secret
                          x-kubernetes-validations:
                            - rule: "!has(self.oauth2) || self.type == 'OAuth2'"
                              message: auth.oauth2 can only be set when auth.type is OAuth2
                        ca:
                          description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            secret:
                              description: A Secret in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must specify exactly one of configMap or secret
                        version:
                          description: Where to find the version in the response. Defaults to the ETag.
                          type: object
                          properties:
                            header:
                              description: A response header, such as X-Version.
                              type: string
                              maxLength: 128
                              x-kubernetes-validations:
                                - rule: self.matches("^[A-Za-z0-9-]+$")
                                  message: header must be a valid header name, such as X-Version
                            jsonPath:
                              description: A path in the JSON response, such as $.meta.version.
                              type: string
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                  message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                          x-kubernetes-validations:
                            - rule: has(self.header) != has(self.jsonPath)
                              message: exactly one of header or jsonPath must be set
                        changedBy:
                          description: Where to find the author of the change in the response.
                          type: object
                          properties:
                            header:
                              description: A response header, such as X-Version.
                              type: string
                              maxLength: 128
                              x-kubernetes-validations:
                                - rule: self.matches("^[A-Za-z0-9-]+$")
                                  message: header must be a valid header name, such as X-Version
                            jsonPath:
                              description: A path in the JSON response, such as $.meta.version.
                              type: string
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                  message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                          x-kubernetes-validations:
                            - rule: has(self.header) != has(self.jsonPath)
                              message: exactly one of header or jsonPath must be set
                    consul:
                      description: Copies keys from Consul. Changes are detected immediately through blocking queries.
                      type: object
                      required:
                        - address
                      properties:
                        address:
                          description: The address of the server, such as https://consul:8501.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an HTTP or HTTPS URL with no credentials, query or fragment, such as https://consul:8501
                        key:
                          description: A single key to copy. For example, shop/app.yaml is stored as app.yaml.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches("[^/]$")
                              message: key must be a full key, such as shop/app.yaml
                        prefix:
                          description: Copies all keys under this prefix, such as shop/. Each key is stored without the prefix, and with slashes replaced by dots.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches("[^/]/$")
                              message: prefix must end in /, such as shop/
                        token:
                          description: The token to send. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://config.example.com.
                          type: object
                          required:
                            - secret
                          properties:
                            secret:
                              description: A Secret in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                        ca:
                          description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            secret:
                              description: A Secret in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must specify exactly one of configMap or secret
                      x-kubernetes-validations:
                        - rule: has(self.key) != has(self.prefix)
                          message: consul must specify exactly one of key or prefix
                    etcd:
                      description: Copies keys from etcd. Changes are detected immediately through a watch.
                      type: object
                      required:
                        - address
                      properties:
                        address:
                          description: The address of the server, such as https://etcd:2379.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an HTTP or HTTPS URL with no credentials, query or fragment, such as https://etcd:2379
                        key:
                          description: A single key to copy. For example, shop/app.yaml is stored as app.yaml.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches("[^/]$")
                              message: key must be a full key, such as shop/app.yaml
                        prefix:
                          description: Copies all keys under this prefix, such as shop/. Each key is stored without the prefix, and with slashes replaced by dots.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches("[^/]/$")
                              message: prefix must end in /, such as shop/
                        certificate:
                          description: The client certificate to present if the server requests one. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://config.example.com.
                          type: object
                          required:
                            - secret
                          properties:
                            secret:
                              description: A Secret in the ExternalConfig's namespace, with the keys tls.crt and tls.key.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                        ca:
                          description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            secret:
                              description: A Secret in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must specify exactly one of configMap or secret
                      x-kubernetes-validations:
                        - rule: has(self.key) != has(self.prefix)
                          message: etcd must specify exactly one of key or prefix
                    zookeeper:
                      description: Copies nodes from ZooKeeper. Changes are detected immediately through watches.
                      type: object
                      required:
                        - address
                      properties:
                        address:
                          description: The address of the server, such as tcp://zookeeper:2181. Use tls:// for an encrypted connection.
                          type: string
                          maxLength: 300
                          x-kubernetes-validations:
                            - rule: self.matches("^(tcp|tls)://[-A-Za-z0-9._:[\\]]+:[0-9]{1,5}$")
                              message: address must be a tcp:// or tls:// URL with a host and port, such as tcp://zookeeper:2181
                        key:
                          description: A single key to copy. For example, shop/app.yaml is stored as app.yaml.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches("[^/]$")
                              message: key must be a full key, such as shop/app.yaml
                        prefix:
                          description: Copies all keys under this prefix, such as shop/. Each key is stored without the prefix, and with slashes replaced by dots.
                          type: string
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches("[^/]/$")
                              message: prefix must end in /, such as shop/
                        login:
                          description: The credentials to send. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://config.example.com.
                          type: object
                          required:
                            - secret
                          properties:
                            secret:
                              description: A Secret with the keys username and password.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                        ca:
                          description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            secret:
                              description: A Secret in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must specify exactly one of configMap or secret
                      x-kubernetes-validations:
                        - rule: has(self.key) != has(self.prefix)
                          message: zookeeper must specify exactly one of key or prefix
                    springCloudConfig:
                      description: Copies an application's properties from a Spring Cloud Config Server, as one .properties file. The version is the server's Git commit.
                      type: object
                      required:
                        - address
                        - application
                      properties:
                        address:
                          description: The address of the server, such as http://config-server:8888.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an HTTP or HTTPS URL with no credentials, query or fragment, such as http://config-server:8888
                        application:
                          description: The value of spring.application.name, such as shop.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^[-A-Za-z0-9._,/]+$")
                              message: application must consist of letters, digits, hyphens, underscores, dots, slashes or commas
                        profile:
                          description: The application's profiles, such as production or production,eu.
                          type: string
                          default: default
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^[-A-Za-z0-9._,/]+$")
                              message: profile must consist of letters, digits, hyphens, underscores, dots, slashes or commas
                        label:
                          description: A branch, tag or commit. If omitted, the server's default is used.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^[-A-Za-z0-9._,/]+$")
                              message: label must consist of letters, digits, hyphens, underscores, dots, slashes or commas
                        file:
                          description: The key in the ConfigMap or Secret to store the content under, such as application.properties.
                          type: string
                          default: application.properties
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: file must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                        auth:
                          description: The credentials to send. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://config.example.com. For OAuth2, add the token server's origin after a comma.
                          type: object
                          required:
                            - type
                            - secret
                          properties:
                            type:
                              description: The type of login. Basic sends a username and password, and Bearer sends a token. OAuth2 gets a token with client credentials. Certificate presents a TLS client certificate.
                              type: string
                              enum:
                                - Basic
                                - Bearer
                                - OAuth2
                                - Certificate
                            secret:
                              description: A Secret in the ExternalConfig's namespace. Its keys are username and password for Basic; token for Bearer; clientId, clientSecret and tokenUrl for OAuth2; tls.crt and tls.key for Certificate.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                            oauth2:
                              description: Options for the type OAuth2.
                              type: object
                              properties:
                                scopes:
                                  description: The scopes to request.
                                  type: array
                                  maxItems: 16
                                  items:
                                    type: string
                                    minLength: 1
                                    maxLength: 256
                                  x-kubernetes-list-type: set
                                endpointParams:
                                  description: Additional parameters of the token request, such as audience.
                                  type: array
                                  maxItems: 8
                                  items:
                                    type: object
                                    required:
                                      - name
                                      - value
                                    properties:
                                      name:
                                        description: The parameter's name.
                                        type: string
                                        minLength: 1
                                        maxLength: 64
                                      value:
                                        description: The parameter's value. Do not use this for secrets.
                                        type: string
                                        maxLength: 512
                                  x-kubernetes-list-type: map
                                  x-kubernetes-list-map-keys:
                                    - name
                                ca:
                                  description: PEM-encoded CA certificates for the token server. Defaults to the publicly trusted CAs.
                                  type: object
                                  properties:
                                    configMap:
                                      description: A ConfigMap in the ExternalConfig's namespace.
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
                                              message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                        key:
                                          description: The key to select.
                                          type: string
                                          default: ca.crt
                                          minLength: 1
                                          maxLength: 253
                                          x-kubernetes-validations:
                                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                              message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                                    secret:
                                      description: A Secret in the ExternalConfig's namespace.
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
                                              message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                        key:
                                          description: The key to select.
                                          type: string
                                          default: ca.crt
                                          minLength: 1
                                          maxLength: 253
                                          x-kubernetes-validations:
                                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                              message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                                  x-kubernetes-validations:
                                    - rule: has(self.configMap) != has(self.secret)
                                      message: ca must specify exactly one of configMap or secret
                          x-kubernetes-validations:
                            - rule: "!has(self.oauth2) || self.type == 'OAuth2'"
                              message: auth.oauth2 can only be set when auth.type is OAuth2
                        ca:
                          description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            secret:
                              description: A Secret in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must specify exactly one of configMap or secret
                    s3:
                      description: Copies an object from S3 or a compatible server, such as MinIO. The object is only downloaded when it changes.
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
                          description: The address of the server, such as https://s3.eu-central-1.amazonaws.com.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an HTTP or HTTPS URL with no credentials, query or fragment, such as https://s3.eu-central-1.amazonaws.com
                        region:
                          description: The region, such as eu-central-1.
                          type: string
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9-]+$")
                              message: region must be a region name, such as eu-central-1
                        ca:
                          description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            secret:
                              description: A Secret in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must specify exactly one of configMap or secret
                        bucket:
                          description: The bucket's name.
                          type: string
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9][a-z0-9._-]+$")
                              message: bucket must be a valid bucket name
                        key:
                          description: The object's key, such as shop/app.yaml.
                          type: string
                          minLength: 1
                          maxLength: 1024
                        file:
                          description: The key in the ConfigMap or Secret to store the content under, such as app.yaml.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: file must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                        model:
                          description: For objects that are too large for a ConfigMap. Instead of the content, stores a model.json for handle.model with the object's address, size and SHA-256 digest. The sidecar downloads the object.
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
                              description: The path of the object relative to the version's directory, such as 1/model.onnx.
                              type: string
                              minLength: 1
                              maxLength: 256
                        credentials:
                          description: The access key or role for signing requests. The Secret or ServiceAccount must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://s3.eu-central-1.amazonaws.com.
                          type: object
                          properties:
                            secret:
                              description: A Secret with the keys accessKeyId and secretAccessKey.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                            serviceAccount:
                              description: A ServiceAccount in the same namespace. Its annotation eks.amazonaws.com/role-arn names the AWS role. It must be listed in the externalConfig.awsServiceAccounts Helm value.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                          x-kubernetes-validations:
                            - rule: has(self.secret) != has(self.serviceAccount)
                              message: credentials must specify exactly one of secret or serviceAccount
                    gcs:
                      description: Copies an object from Google Cloud Storage, using an HMAC key. The object is only downloaded when it changes.
                      type: object
                      required:
                        - bucket
                        - key
                        - file
                        - credentials
                      properties:
                        address:
                          description: The address of the server, such as https://storage.googleapis.com.
                          type: string
                          default: https://storage.googleapis.com
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an HTTP or HTTPS URL with no credentials, query or fragment, such as https://storage.googleapis.com
                        ca:
                          description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            secret:
                              description: A Secret in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must specify exactly one of configMap or secret
                        bucket:
                          description: The bucket's name.
                          type: string
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9][a-z0-9._-]+$")
                              message: bucket must be a valid bucket name
                        key:
                          description: The object's key, such as shop/app.yaml.
                          type: string
                          minLength: 1
                          maxLength: 1024
                        file:
                          description: The key in the ConfigMap or Secret to store the content under, such as app.yaml.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: file must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                        model:
                          description: For objects that are too large for a ConfigMap. Instead of the content, stores a model.json for handle.model with the object's address, size and SHA-256 digest. The sidecar downloads the object.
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
                              description: The path of the object relative to the version's directory, such as 1/model.onnx.
                              type: string
                              minLength: 1
                              maxLength: 256
                        credentials:
                          description: The access key for signing requests. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://config.example.com.
                          type: object
                          required:
                            - secret
                          properties:
                            secret:
                              description: A Secret with the keys accessKeyId and secretAccessKey.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                    appConfig:
                      description: Copies the AWS AppConfig configuration profile that is deployed to an environment. Polling respects the minimum interval set by AWS.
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
                          description: The address of the server, such as https://appconfigdata.eu-central-1.amazonaws.com.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an HTTP or HTTPS URL with no credentials, query or fragment, such as https://appconfigdata.eu-central-1.amazonaws.com
                        region:
                          description: The region, such as eu-central-1.
                          type: string
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9-]+$")
                              message: region must be a region name, such as eu-central-1
                        application:
                          description: The name or ID of the application.
                          type: string
                          minLength: 1
                          maxLength: 128
                        environment:
                          description: The name or ID of the environment.
                          type: string
                          minLength: 1
                          maxLength: 128
                        profile:
                          description: The name or ID of the configuration profile.
                          type: string
                          minLength: 1
                          maxLength: 128
                        file:
                          description: The key in the ConfigMap or Secret to store the content under, such as app.yaml.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: file must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                        credentials:
                          description: The access key or role for signing requests. The Secret or ServiceAccount must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://s3.eu-central-1.amazonaws.com.
                          type: object
                          properties:
                            secret:
                              description: A Secret with the keys accessKeyId and secretAccessKey.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                            serviceAccount:
                              description: A ServiceAccount in the same namespace. Its annotation eks.amazonaws.com/role-arn names the AWS role. It must be listed in the externalConfig.awsServiceAccounts Helm value.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                          x-kubernetes-validations:
                            - rule: has(self.secret) != has(self.serviceAccount)
                              message: credentials must specify exactly one of secret or serviceAccount
                        ca:
                          description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            secret:
                              description: A Secret in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must specify exactly one of configMap or secret
                    mlflow:
                      description: Resolves an alias of an MLflow registered model to a version, and stores it as a model.json for handle.model.
                      type: object
                      required:
                        - address
                        - model
                        - alias
                      properties:
                        address:
                          description: The address of the server, such as http://mlflow:5000.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                              message: address must be an HTTP or HTTPS URL with no credentials, query or fragment, such as http://mlflow:5000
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
                          description: The key in the ConfigMap or Secret to store the content under, such as model.json.
                          type: string
                          default: model.json
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: file must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                        auth:
                          description: The credentials to send. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://config.example.com. For OAuth2, add the token server's origin after a comma.
                          type: object
                          required:
                            - type
                            - secret
                          properties:
                            type:
                              description: The type of login. Basic sends a username and password, and Bearer sends a token. OAuth2 gets a token with client credentials. Certificate presents a TLS client certificate.
                              type: string
                              enum:
                                - Basic
                                - Bearer
                                - OAuth2
                                - Certificate
                            secret:
                              description: A Secret in the ExternalConfig's namespace. Its keys are username and password for Basic; token for Bearer; clientId, clientSecret and tokenUrl for OAuth2; tls.crt and tls.key for Certificate.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                            oauth2:
                              description: Options for the type OAuth2.
                              type: object
                              properties:
                                scopes:
                                  description: The scopes to request.
                                  type: array
                                  maxItems: 16
                                  items:
                                    type: string
                                    minLength: 1
                                    maxLength: 256
                                  x-kubernetes-list-type: set
                                endpointParams:
                                  description: Additional parameters of the token request, such as audience.
                                  type: array
                                  maxItems: 8
                                  items:
                                    type: object
                                    required:
                                      - name
                                      - value
                                    properties:
                                      name:
                                        description: The parameter's name.
                                        type: string
                                        minLength: 1
                                        maxLength: 64
                                      value:
                                        description: The parameter's value. Do not use this for secrets.
                                        type: string
                                        maxLength: 512
                                  x-kubernetes-list-type: map
                                  x-kubernetes-list-map-keys:
                                    - name
                                ca:
                                  description: PEM-encoded CA certificates for the token server. Defaults to the publicly trusted CAs.
                                  type: object
                                  properties:
                                    configMap:
                                      description: A ConfigMap in the ExternalConfig's namespace.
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
                                              message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                        key:
                                          description: The key to select.
                                          type: string
                                          default: ca.crt
                                          minLength: 1
                                          maxLength: 253
                                          x-kubernetes-validations:
                                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                              message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                                    secret:
                                      description: A Secret in the ExternalConfig's namespace.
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
                                              message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                        key:
                                          description: The key to select.
                                          type: string
                                          default: ca.crt
                                          minLength: 1
                                          maxLength: 253
                                          x-kubernetes-validations:
                                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                              message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                                  x-kubernetes-validations:
                                    - rule: has(self.configMap) != has(self.secret)
                                      message: ca must specify exactly one of configMap or secret
                          x-kubernetes-validations:
                            - rule: "!has(self.oauth2) || self.type == 'OAuth2'"
                              message: auth.oauth2 can only be set when auth.type is OAuth2
                        ca:
                          description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            secret:
                              description: A Secret in the ExternalConfig's namespace.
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
                                      message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key to select.
                                  type: string
                                  default: ca.crt
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                          x-kubernetes-validations:
                            - rule: has(self.configMap) != has(self.secret)
                              message: ca must specify exactly one of configMap or secret
                  x-kubernetes-validations:
                    - rule: "[has(self.http), has(self.consul), has(self.etcd), has(self.zookeeper), has(self.springCloudConfig), has(self.s3), has(self.gcs), has(self.appConfig), has(self.mlflow)].filter(given, given).size() == 1"
                      message: from must specify exactly one of http, consul, etcd, zookeeper, springCloudConfig, s3, gcs, appConfig, mlflow
                to:
                  description: The object to copy config into. The ExternalConfig creates this object and never takes over an existing one.
                  type: object
                  properties:
                    configMap:
                      description: A ConfigMap in the same namespace.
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
                              message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                    secret:
                      description: An Opaque Secret in the same namespace.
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
                              message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                  x-kubernetes-validations:
                    - rule: has(self.configMap) != has(self.secret)
                      message: to must specify exactly one of configMap, secret
                refresh:
                  description: How often to poll a server that is not being watched. A duration from 1s to 24h.
                  type: string
                  default: 30s
                  maxLength: 32
                  x-kubernetes-validations:
                    - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('24h')
                      message: refresh must be a duration between 1s and 24h, in a format such as 30s or 1h30m
                refreshOn:
                  description: Webhooks and brokers that trigger an immediate refresh. Message content is never written to the ConfigMap.
                  type: array
                  maxItems: 4
                  items:
                    type: object
                    properties:
                      webhook:
                        description: Triggers a refresh on POST /refresh/NAMESPACE/NAME. Requests must be signed with this Secret, in the format used by GitHub, Gitea or MLflow.
                        type: object
                        required:
                          - secret
                        properties:
                          secret:
                            description: A Secret in the same namespace, with the key webhookSecret.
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
                                    message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                          contains:
                            description: If set, only messages that contain this text trigger a refresh. For example, shop/app.yaml.
                            type: string
                            minLength: 1
                            maxLength: 256
                      kafka:
                        description: A Kafka topic.
                        type: object
                        required:
                          - address
                          - topic
                        properties:
                          address:
                            description: The address of the server, such as tcp://kafka:9092. Use tls:// for an encrypted connection.
                            type: string
                            maxLength: 300
                            x-kubernetes-validations:
                              - rule: self.matches("^(tcp|tls)://[-A-Za-z0-9._:[\\]]+:[0-9]{1,5}$")
                                message: address must be a tcp:// or tls:// URL with a host and port, such as tcp://kafka:9092
                          topic:
                            description: The topic, such as config-changes.
                            type: string
                            minLength: 1
                            maxLength: 249
                          contains:
                            description: If set, only messages that contain this text trigger a refresh. For example, shop/app.yaml.
                            type: string
                            minLength: 1
                            maxLength: 256
                          login:
                            description: The credentials to send. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://config.example.com.
                            type: object
                            required:
                              - secret
                            properties:
                              secret:
                                description: A Secret with the keys username and password.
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
                                        message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                          mechanism:
                            description: The SASL authentication mechanism.
                            type: string
                            enum:
                              - PLAIN
                              - SCRAM-SHA-256
                              - SCRAM-SHA-512
                            default: SCRAM-SHA-512
                          certificate:
                            description: The client certificate to present if the server requests one. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://config.example.com.
                            type: object
                            required:
                              - secret
                            properties:
                              secret:
                                description: A Secret in the ExternalConfig's namespace, with the keys tls.crt and tls.key.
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
                                        message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                          ca:
                            description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                            type: object
                            properties:
                              configMap:
                                description: A ConfigMap in the ExternalConfig's namespace.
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
                                        message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                  key:
                                    description: The key to select.
                                    type: string
                                    default: ca.crt
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                        message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                              secret:
                                description: A Secret in the ExternalConfig's namespace.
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
                                        message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                  key:
                                    description: The key to select.
                                    type: string
                                    default: ca.crt
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                        message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            x-kubernetes-validations:
                              - rule: has(self.configMap) != has(self.secret)
                                message: ca must specify exactly one of configMap or secret
                      rabbitmq:
                        description: A RabbitMQ exchange, such as the one used by Spring Cloud Bus. A temporary queue is created for the lifetime of the connection.
                        type: object
                        required:
                          - address
                          - exchange
                        properties:
                          address:
                            description: The address of the server, such as tcp://rabbitmq:5672. Use tls:// for an encrypted connection.
                            type: string
                            maxLength: 300
                            x-kubernetes-validations:
                              - rule: self.matches("^(tcp|tls)://[-A-Za-z0-9._:[\\]]+:[0-9]{1,5}$")
                                message: address must be a tcp:// or tls:// URL with a host and port, such as tcp://rabbitmq:5672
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
                            description: "Selects the messages to receive. # matches all messages."
                            type: string
                            default: "#"
                            minLength: 1
                            maxLength: 255
                          contains:
                            description: If set, only messages that contain this text trigger a refresh. For example, shop/app.yaml.
                            type: string
                            minLength: 1
                            maxLength: 256
                          login:
                            description: The credentials to send. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://config.example.com.
                            type: object
                            required:
                              - secret
                            properties:
                              secret:
                                description: A Secret with the keys username and password.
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
                                        message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                          ca:
                            description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                            type: object
                            properties:
                              configMap:
                                description: A ConfigMap in the ExternalConfig's namespace.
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
                                        message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                  key:
                                    description: The key to select.
                                    type: string
                                    default: ca.crt
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                        message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                              secret:
                                description: A Secret in the ExternalConfig's namespace.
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
                                        message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                  key:
                                    description: The key to select.
                                    type: string
                                    default: ca.crt
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                        message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            x-kubernetes-validations:
                              - rule: has(self.configMap) != has(self.secret)
                                message: ca must specify exactly one of configMap or secret
                      sqs:
                        description: An AWS SQS queue that receives S3 events, SNS events or your own messages. Use a dedicated queue, because messages are deleted after they are read.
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
                                message: queue must be a queue URL, such as https://sqs.eu-central-1.amazonaws.com/123456789012/shop
                          region:
                            description: The region, such as eu-central-1.
                            type: string
                            maxLength: 64
                            x-kubernetes-validations:
                              - rule: self.matches("^[a-z0-9-]+$")
                                message: region must be a region name, such as eu-central-1
                          credentials:
                            description: The access key or role for signing requests. The Secret or ServiceAccount must have a fleetreload.dev/send-to annotation set to the server's origin, such as https://s3.eu-central-1.amazonaws.com.
                            type: object
                            properties:
                              secret:
                                description: A Secret with the keys accessKeyId and secretAccessKey.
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
                                        message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                              serviceAccount:
                                description: A ServiceAccount in the same namespace. Its annotation eks.amazonaws.com/role-arn names the AWS role. It must be listed in the externalConfig.awsServiceAccounts Helm value.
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
                                        message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                            x-kubernetes-validations:
                              - rule: has(self.secret) != has(self.serviceAccount)
                                message: credentials must specify exactly one of secret or serviceAccount
                          contains:
                            description: If set, only messages that contain this text trigger a refresh. For example, shop/app.yaml.
                            type: string
                            minLength: 1
                            maxLength: 256
                          ca:
                            description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                            type: object
                            properties:
                              configMap:
                                description: A ConfigMap in the ExternalConfig's namespace.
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
                                        message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                  key:
                                    description: The key to select.
                                    type: string
                                    default: ca.crt
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                        message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                              secret:
                                description: A Secret in the ExternalConfig's namespace.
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
                                        message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                  key:
                                    description: The key to select.
                                    type: string
                                    default: ca.crt
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                        message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            x-kubernetes-validations:
                              - rule: has(self.configMap) != has(self.secret)
                                message: ca must specify exactly one of configMap or secret
                    x-kubernetes-validations:
                      - rule: "[has(self.webhook), has(self.kafka), has(self.rabbitmq), has(self.sqs)].filter(given, given).size() == 1"
                        message: each refreshOn entry must specify exactly one of webhook, kafka, rabbitmq, sqs
                  x-kubernetes-list-type: atomic
            status:
              description: The result of the most recent copy.
              type: object
              default:
                observedGeneration: 0
              properties:
                observedGeneration:
                  description: The generation of the spec that this status is based on.
                  type: integer
                  format: int64
                  minimum: 0
                version:
                  description: The version reported by the server, such as a Git commit.
                  type: string
                  maxLength: 256
                changedBy:
                  description: Who made the change, if the server reports it.
                  type: string
                  maxLength: 256
                lastChangeTime:
                  description: When the ConfigMap or Secret was last written.
                  type: string
                  format: date-time
                session:
                  description: The AWS AppConfig session, for a day after each change. The controller continues it after a restart, so that a gradual deployment does not return to the previous version. It cannot be used without AWS credentials.
                  type: object
                  required:
                    - marker
                    - earliestTime
                    - generation
                    - targetVersion
                  properties:
                    marker:
                      description: The token for the next request.
                      type: string
                      maxLength: 16384
                    earliestTime:
                      description: The earliest time for that request.
                      type: string
                      format: date-time
                    generation:
                      description: The ExternalConfig's generation at the last poll.
                      type: integer
                      format: int64
                    targetVersion:
                      description: The resourceVersion of the ConfigMap or Secret at the last poll.
                      type: string
                      maxLength: 64
                conditions:
                  description: The Ready condition, for use by kubectl wait, Argo CD, Flux and Helm. While it is False, the last copied content is kept.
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
                        description: Whether the ConfigMap or Secret is in sync with the server.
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
                        format: int64
                        minimum: 0
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: A machine-readable reason for the status.
                        type: string
                        minLength: 1
                        maxLength: 64
                        x-kubernetes-validations:
                          - rule: self.matches("^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$")
                            message: reason must be one word
                      message:
                        description: A human-readable explanation of the status.
                        type: string
                        maxLength: 512
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
