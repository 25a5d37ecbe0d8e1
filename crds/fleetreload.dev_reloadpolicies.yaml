# Made by hack/generate/crds.ts from the zod types in crds/: change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: reloadpolicies.fleetreload.dev
spec:
  group: fleetreload.dev
  scope: Namespaced
  names:
    kind: ReloadPolicy
    listKind: ReloadPolicyList
    plural: reloadpolicies
    singular: reloadpolicy
    shortNames:
      - rp
    categories:
      - fleetreload
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Phase
          type: string
          jsonPath: .status.phase
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Stable
          type: string
          jsonPath: .status.stableRevision
        - name: Candidate
          type: string
          jsonPath: .status.candidateRevision
        - name: Wave
          type: integer
          jsonPath: .status.wave
        - name: Up-to-date
          type: integer
          jsonPath: .status.pods.upToDate
        - name: Pods
          type: integer
          jsonPath: .status.pods.total
        - name: Protected
          type: integer
          jsonPath: .status.pods.protected
        - name: Message
          type: string
          jsonPath: .status.message
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      selectableFields:
        - jsonPath: .spec.className
        - jsonPath: .status.phase
      schema:
        openAPIV3Schema:
          description: "A ReloadPolicy defines how config edits roll out to a set of pods: which sources to watch, how the app reloads, and which waves and gates to use."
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
                  maxLength: 63
            spec:
              description: The desired behaviour.
              type: object
              required:
                - targets
              properties:
                sources:
                  description: The ConfigMaps and Secrets to roll out, up to 64. A revision covers all of them, so a certificate and its config arrive together or not at all. With the restart handle, defaults to the objects that the pods reference.
                  type: array
                  default: []
                  maxItems: 64
                  items:
                    type: object
                    properties:
                      configMap:
                        description: A ConfigMap to watch.
                        type: object
                        required:
                          - name
                        properties:
                          name:
                            description: The ConfigMap's name. It also matches this name with a kustomize hash suffix.
                            type: string
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                          keys:
                            description: The keys to include in the revision, such as [tls.crt, tls.key]. Defaults to all keys.
                            type: array
                            minItems: 1
                            maxItems: 64
                            items:
                              type: string
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                  message: each key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            x-kubernetes-list-type: set
                          optional:
                            description: Whether the source can be missing. A missing optional source contributes no files. A missing required source pauses the policy.
                            type: boolean
                            default: false
                          live:
                            description: Whether the app rereads the source itself. If true, the source is never pinned and its edits do not replace pods. Applies to the restart handle.
                            type: boolean
                          together:
                            description: Whether all pods must have the same content, such as a token that they use to authenticate each other. If true, edits to this source skip the waves.
                            type: boolean
                      secret:
                        description: A Secret to watch. Its content never appears in a status, log, event or metric.
                        type: object
                        required:
                          - name
                        properties:
                          name:
                            description: The Secret's name. It also matches this name with a kustomize hash suffix.
                            type: string
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                          keys:
                            description: The keys to include in the revision, such as [tls.crt, tls.key]. Defaults to all keys.
                            type: array
                            minItems: 1
                            maxItems: 64
                            items:
                              type: string
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                  message: each key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                            x-kubernetes-list-type: set
                          optional:
                            description: Whether the source can be missing. A missing optional source contributes no files. A missing required source pauses the policy.
                            type: boolean
                            default: false
                          live:
                            description: Whether the app rereads the source itself. If true, the source is never pinned and its edits do not replace pods. Applies to the restart handle.
                            type: boolean
                          together:
                            description: Whether all pods must have the same content, such as a token that they use to authenticate each other. If true, edits to this source skip the waves.
                            type: boolean
                    x-kubernetes-validations:
                      - rule: has(self.configMap) != has(self.secret)
                        message: each source must specify exactly one of configMap or secret
                  x-kubernetes-list-type: atomic
                  x-kubernetes-validations:
                    - rule: self.filter(s, has(s.configMap)).all(a, self.exists_one(b, has(b.configMap) && a.configMap.name == b.configMap.name))
                      message: sources must not list the same configMap twice; combine its keys in one entry
                    - rule: self.filter(s, has(s.secret)).all(a, self.exists_one(b, has(b.secret) && a.secret.name == b.secret.name))
                      message: sources must not list the same secret twice; combine its keys in one entry
                targets:
                  description: The pods that receive the config.
                  type: object
                  properties:
                    workload:
                      description: Selects the pods of one workload in the policy's own namespace.
                      type: object
                      required:
                        - kind
                        - name
                      properties:
                        kind:
                          description: Deployment, StatefulSet, DaemonSet or Rollout (of Argo Rollouts). For any other direct owner of pods, add its API group, as in CloneSet.apps.kruise.io.
                          type: string
                          pattern: ^(Deployment|StatefulSet|DaemonSet|Rollout|[A-Z][A-Za-z0-9]*[.][-.a-z0-9]+)$
                          maxLength: 317
                          x-kubernetes-validations:
                            - rule: '!(self in ["Deployment.apps","StatefulSet.apps","DaemonSet.apps","Rollout.argoproj.io"])'
                              message: write Deployment, StatefulSet, DaemonSet or Rollout without an API group
                        name:
                          description: The name of the workload.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                              message: name must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                    selector:
                      description: Selects pods in the policy's own namespace by their labels.
                      type: object
                      properties:
                        matchLabels:
                          description: "Labels that a pod must have, such as {app: checkout}."
                          type: object
                          maxProperties: 16
                          additionalProperties:
                            type: string
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches("^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$")
                                message: matchLabels must contain valid label values, consisting of letters, digits, hyphens, underscores or dots
                          x-kubernetes-validations:
                            - rule: self.all(key, key.size() <= 317 && key.matches("^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$"))
                              message: each key in matchLabels must be a valid label key, such as app or example.com/app
                        matchExpressions:
                          description: Label requirements that a pod must meet in addition to matchLabels.
                          type: array
                          maxItems: 16
                          items:
                            type: object
                            required:
                              - key
                              - operator
                            properties:
                              key:
                                description: The label's key, such as app.
                                type: string
                                maxLength: 317
                                x-kubernetes-validations:
                                  - rule: self.matches("^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$")
                                    message: key must be a valid label key, such as app or example.com/app
                              operator:
                                description: How the label is compared with values.
                                type: string
                                enum:
                                  - In
                                  - NotIn
                                  - Exists
                                  - DoesNotExist
                              values:
                                description: The values to compare with. Must be non-empty for In and NotIn, and empty for Exists and DoesNotExist.
                                type: array
                                maxItems: 64
                                items:
                                  type: string
                                  maxLength: 63
                                  x-kubernetes-validations:
                                    - rule: self.matches("^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$")
                                      message: values must contain valid label values, consisting of letters, digits, hyphens, underscores or dots
                                x-kubernetes-list-type: set
                            x-kubernetes-validations:
                              - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                                message: values must be non-empty for In and NotIn, and empty for Exists and DoesNotExist
                          x-kubernetes-list-type: atomic
                      x-kubernetes-validations:
                        - rule: (has(self.matchLabels) && size(self.matchLabels) > 0) || (has(self.matchExpressions) && size(self.matchExpressions) > 0)
                          message: selector must not be empty; specify matchLabels or matchExpressions
                  x-kubernetes-validations:
                    - rule: has(self.workload) != has(self.selector)
                      message: targets must specify exactly one of workload or selector
                className:
                  description: The ReloadClass to inherit waves, gates and limits from. Fields set in the policy take precedence. If omitted, nothing is inherited.
                  type: string
                  minLength: 1
                  maxLength: 253
                handle:
                  description: "How the app picks up a new revision. Specify exactly one of restart, signal, http, exec, fileWatch, model. If omitted, the operator chooses as it does for a generated policy: most pods are replaced, and those that hold state get the sidecar."
                  type: object
                  properties:
                    restart:
                      description: Replaces pods in waves, for apps that only read their files or environment variables at startup. Also replaces pods that hold state. Does not require the sidecar.
                      type: object
                      properties:
                        timeout:
                          description: How long a new pod has to become Ready after its first container starts. A duration from 1s to 1h.
                          type: string
                          default: 5m
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('1h')
                              message: timeout must be a duration between 1s and 1h, in a format such as 30s or 1h30m
                    signal:
                      description: "Reloads the app by sending a signal. Requires shareProcessNamespace: true on the pod."
                      type: object
                      required:
                        - process
                      properties:
                        signal:
                          description: The signal that makes the app reload.
                          type: string
                          enum:
                            - SIGHUP
                            - SIGUSR1
                            - SIGUSR2
                            - SIGWINCH
                          default: SIGHUP
                        container:
                          description: The container that the process runs in, such as nginx. If omitted, the process is found by its name alone.
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
                              message: container must be a valid container name, consisting of lowercase letters, digits or hyphens
                        process:
                          description: The name of the process, such as nginx. The signal is sent to the oldest process with this name whose parent has a different name. Limited to 15 bytes, as in /proc/PID/comm.
                          type: string
                          minLength: 1
                          maxLength: 15
                    http:
                      description: Reloads the app by sending an HTTP request to localhost. An unexpected response counts as a refusal.
                      type: object
                      required:
                        - port
                        - path
                      properties:
                        port:
                          description: The port that the app listens on at localhost.
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 65535
                        path:
                          description: The request path, including any query string, such as /-/reload.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^/[\\x21-\\x7e]*$")
                              message: path must start with / and contain no spaces, such as /-/reload
                        method:
                          description: The HTTP method.
                          type: string
                          enum:
                            - POST
                            - PUT
                            - GET
                          default: POST
                        headers:
                          description: The request headers.
                          type: array
                          maxItems: 16
                          items:
                            type: object
                            required:
                              - name
                              - value
                            properties:
                              name:
                                description: The header's name.
                                type: string
                                minLength: 1
                                maxLength: 128
                                x-kubernetes-validations:
                                  - rule: self.matches("^[-A-Za-z0-9!#$%&'*+.^_`|~]+$")
                                    message: name must be a valid header name, such as X-Reload
                              value:
                                description: The header's value. Do not use this for secrets, because it is visible to anyone who can read the policy.
                                type: string
                                maxLength: 1024
                                x-kubernetes-validations:
                                  - rule: self.matches("^[\\x20-\\x7e]*$")
                                    message: value must be a single line of printable ASCII
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                        body:
                          description: The file to send as the body, for an admin API that accepts the config directly. Set Content-Type in headers.
                          type: object
                          required:
                            - key
                          properties:
                            key:
                              description: A key in one of the sources, such as kong.json. Its value must be text, and it must be in one of the pod's volumes.
                              type: string
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                  message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                        scheme:
                          description: The scheme to connect with. With HTTPS, the certificate is only verified if ca is set.
                          type: string
                          enum:
                            - HTTP
                            - HTTPS
                          default: HTTP
                        ca:
                          description: PEM-encoded CA certificates for verifying the app's certificate. The hostname is not verified, because the app is reached by IP address.
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap in the policy's namespace.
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
                              description: A Secret in the policy's namespace.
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
                        auth:
                          description: The credentials to send. Only the sidecar has access to them. If set, messages include the response status but not the body.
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
                              description: A Secret in the policy's namespace. Its keys are username and password for Basic; token for Bearer; clientId, clientSecret and tokenUrl for OAuth2; tls.crt and tls.key for Certificate.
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
                                      description: A ConfigMap in the policy's namespace.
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
                                      description: A Secret in the policy's namespace.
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
                        expect:
                          description: The criteria for a successful response. Defaults to any 2xx status.
                          type: object
                          properties:
                            status:
                              description: The status codes that indicate success, such as [200, 204]. Defaults to any 2xx status.
                              type: array
                              minItems: 1
                              maxItems: 16
                              items:
                                type: integer
                                format: int32
                                minimum: 200
                                maximum: 599
                              x-kubernetes-list-type: set
                            jsonPath:
                              description: The path to the value in a JSON response, such as $.status. Defaults to the whole body, with surrounding whitespace removed.
                              type: string
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                  message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                            matches:
                              description: An RE2 regular expression that the value must match, such as ^(ok|warm)$. It is not anchored by default.
                              type: string
                              minLength: 1
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: "''.matches(self) in [true, false]"
                                  message: matches must be a valid RE2 regular expression; lookarounds and backreferences are not supported
                      x-kubernetes-validations:
                        - rule: "!has(self.ca) || self.scheme == 'HTTPS'"
                          message: ca can only be set when scheme is HTTPS
                        - rule: "!has(self.auth) || self.auth.type != 'Certificate' || self.scheme == 'HTTPS'"
                          message: auth.type can only be Certificate when scheme is HTTPS
                        - rule: "!has(self.body) || self.method != 'GET'"
                          message: handle.http.body can only be set when method is POST or PUT
                    exec:
                      description: Reloads the app by running a command in its container. Exit code 0 confirms the reload, unless verify is also set, or the command's last step only sends a signal, as kill, nginx -s reload and httpd -k graceful do. Any other code refuses the edit, and the command's output is the message.
                      type: object
                      required:
                        - container
                        - command
                      properties:
                        container:
                          description: The container in which the command runs, such as httpd.
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
                              message: container must be a valid container name, consisting of lowercase letters, digits or hyphens
                        command:
                          description: "The program and its arguments, such as [httpd, -k, graceful]. It runs with the container's user, variables and working directory, after the new files are in place. A changed command only reaches new pods: run kubectl reload pin."
                          type: array
                          minItems: 1
                          maxItems: 16
                          items:
                            type: string
                            maxLength: 4096
                          x-kubernetes-list-type: atomic
                    fileWatch:
                      description: For apps that watch their own files. No signal or request is sent. Use verify or check to confirm the reload.
                      type: object
                    model:
                      description: For model servers. Loads the new version alongside the old one, tests it, and then switches over. The old version keeps serving until the switch.
                      type: object
                      required:
                        - server
                        - port
                      properties:
                        server:
                          description: The type of model server. With Triton, clients request the model by name and the version behind it changes. With V2 (MLServer and other servers with the repository API) and vLLM (LoRA adapters), clients request NAME-VERSION. With TensorFlow, clients request the stable label. With RayServe, the deployment reconfigures itself. HTTP uses the requests defined in steps.
                          type: string
                          enum:
                            - Triton
                            - V2
                            - vLLM
                            - TensorFlow
                            - RayServe
                            - HTTP
                        port:
                          description: The port that the app listens on at localhost.
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 65535
                        grpcPort:
                          description: TensorFlow Serving's gRPC port, to which the sidecar sends its config.
                          type: integer
                          format: int32
                          default: 8500
                          minimum: 1
                          maximum: 65535
                        steps:
                          description: The request to send for each step when server is HTTP. {{name}}, {{version}} and {{uri}} expand to the values in the model's key.
                          type: object
                          required:
                            - ready
                            - load
                          properties:
                            ready:
                              description: Checks whether a version is loaded. Only a 2xx response means that it is.
                              type: object
                              required:
                                - path
                              properties:
                                method:
                                  description: The HTTP method.
                                  type: string
                                  enum:
                                    - GET
                                    - POST
                                    - PUT
                                    - DELETE
                                  default: GET
                                path:
                                  description: The request path, including any query string, such as /models/{{name}}/{{version}}.
                                  type: string
                                  maxLength: 1024
                                  x-kubernetes-validations:
                                    - rule: self.matches("^/[\\x21-\\x7e]*$")
                                      message: path must start with / and contain no spaces, such as /models/{{name}}/{{version}}
                                body:
                                  description: 'The JSON request body, such as {"name": "{{name}}", "from": "{{uri}}"}.'
                                  type: string
                                  maxLength: 4096
                            load:
                              description: Loads a version alongside the others. The sidecar then waits until the ready request returns 2xx.
                              type: object
                              required:
                                - path
                              properties:
                                method:
                                  description: The HTTP method.
                                  type: string
                                  enum:
                                    - GET
                                    - POST
                                    - PUT
                                    - DELETE
                                  default: POST
                                path:
                                  description: The request path, including any query string, such as /models/{{name}}/{{version}}.
                                  type: string
                                  maxLength: 1024
                                  x-kubernetes-validations:
                                    - rule: self.matches("^/[\\x21-\\x7e]*$")
                                      message: path must start with / and contain no spaces, such as /models/{{name}}/{{version}}
                                body:
                                  description: 'The JSON request body, such as {"name": "{{name}}", "from": "{{uri}}"}.'
                                  type: string
                                  maxLength: 4096
                            swap:
                              description: Switches clients to the new version. Omit this if clients request a specific version.
                              type: object
                              required:
                                - path
                              properties:
                                method:
                                  description: The HTTP method.
                                  type: string
                                  enum:
                                    - GET
                                    - POST
                                    - PUT
                                    - DELETE
                                  default: POST
                                path:
                                  description: The request path, including any query string, such as /models/{{name}}/{{version}}.
                                  type: string
                                  maxLength: 1024
                                  x-kubernetes-validations:
                                    - rule: self.matches("^/[\\x21-\\x7e]*$")
                                      message: path must start with / and contain no spaces, such as /models/{{name}}/{{version}}
                                body:
                                  description: 'The JSON request body, such as {"name": "{{name}}", "from": "{{uri}}"}.'
                                  type: string
                                  maxLength: 4096
                            unload:
                              description: Unloads a version that is no longer in use.
                              type: object
                              required:
                                - path
                              properties:
                                method:
                                  description: The HTTP method.
                                  type: string
                                  enum:
                                    - GET
                                    - POST
                                    - PUT
                                    - DELETE
                                  default: POST
                                path:
                                  description: The request path, including any query string, such as /models/{{name}}/{{version}}.
                                  type: string
                                  maxLength: 1024
                                  x-kubernetes-validations:
                                    - rule: self.matches("^/[\\x21-\\x7e]*$")
                                      message: path must start with / and contain no spaces, such as /models/{{name}}/{{version}}
                                body:
                                  description: 'The JSON request body, such as {"name": "{{name}}", "from": "{{uri}}"}.'
                                  type: string
                                  maxLength: 4096
                            infer:
                              description: Runs inference, with each sample as the request body.
                              type: object
                              required:
                                - path
                              properties:
                                method:
                                  description: The HTTP method.
                                  type: string
                                  enum:
                                    - GET
                                    - POST
                                    - PUT
                                    - DELETE
                                  default: POST
                                path:
                                  description: The request path, including any query string, such as /models/{{name}}/{{version}}.
                                  type: string
                                  maxLength: 1024
                                  x-kubernetes-validations:
                                    - rule: self.matches("^/[\\x21-\\x7e]*$")
                                      message: path must start with / and contain no spaces, such as /models/{{name}}/{{version}}
                                body:
                                  description: 'The JSON request body, such as {"name": "{{name}}", "from": "{{uri}}"}.'
                                  type: string
                                  maxLength: 4096
                        key:
                          description: 'The key that identifies the model, with a value such as {"name": "fraud", "version": "2"}.'
                          type: string
                          default: model.json
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                        samples:
                          description: Sample client requests that each new version must handle before it serves traffic. They also warm it up.
                          type: array
                          maxItems: 8
                          items:
                            type: string
                            minLength: 1
                            maxLength: 16384
                          x-kubernetes-list-type: atomic
                        tolerance:
                          description: The maximum difference between numbers in the old and new versions' responses to the samples, as a number in quotes. Everything else must be identical. If omitted, responses are not compared.
                          type: string
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^[0-9]+([.][0-9]+)?$")
                              message: tolerance must be a non-negative decimal number, such as "0.01"
                        drain:
                          description: How long the old version stays loaded after the switch, so that in-flight requests can finish and a rollback does not need to load it again. A duration from 1s to 1h.
                          type: string
                          default: 30s
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('1h')
                              message: drain must be a duration between 1s and 1h, in a format such as 30s or 1h30m
                        fetch:
                          description: Configures the sidecar to download the model's files over HTTPS. If omitted, the server must already have access to them.
                          type: object
                          required:
                            - volume
                            - hosts
                          properties:
                            volume:
                              description: The pod volume that the server loads models from, such as an emptyDir. Each version is stored in a NAME-VERSION directory.
                              type: string
                              minLength: 1
                              maxLength: 63
                            hosts:
                              description: The hosts that files can be downloaded from, including redirect targets, such as models.example.com.
                              type: array
                              minItems: 1
                              maxItems: 16
                              items:
                                type: string
                                minLength: 1
                                maxLength: 253
                                x-kubernetes-validations:
                                  - rule: self.matches("^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$")
                                    message: each host must be a valid hostname, such as models.example.com
                              x-kubernetes-list-type: set
                            maxSize:
                              description: The maximum total size of the files in one version.
                              type: string
                              default: 10Gi
                              maxLength: 8
                              x-kubernetes-validations:
                                - rule: self.matches("^[1-9][0-9]{0,4}(Mi|Gi)$")
                                  message: maxSize must be a size such as 500Mi or 20Gi
                            ca:
                              description: PEM-encoded CA certificates for the hosts. Defaults to the publicly trusted CAs.
                              type: object
                              properties:
                                configMap:
                                  description: A ConfigMap in the policy's namespace.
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
                                  description: A Secret in the policy's namespace.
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
                            auth:
                              description: The credentials to send to a file's host. They are not sent to any other host.
                              type: object
                              required:
                                - type
                                - secret
                              properties:
                                type:
                                  description: The authentication scheme. Basic sends a username and password, and Bearer sends a token.
                                  type: string
                                  enum:
                                    - Basic
                                    - Bearer
                                secret:
                                  description: A Secret in the policy's namespace. It must contain the keys username and password for Basic, or token for Bearer.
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
                            bucket:
                              description: The access key that the sidecar uses to sign requests to a private S3 or S3-compatible bucket.
                              type: object
                              required:
                                - secret
                              properties:
                                region:
                                  description: The region, such as eu-central-1. For Google Cloud Storage, use auto.
                                  type: string
                                  default: auto
                                  minLength: 1
                                  maxLength: 64
                                secret:
                                  description: A Secret in the policy's namespace, with the keys accessKeyId and secretAccessKey.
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
                        unloadFirst:
                          description: Unloads the old version before loading the new one, for servers without enough memory for both. Requests fail until the new version is loaded.
                          type: boolean
                          default: false
                      x-kubernetes-validations:
                        - rule: has(self.steps) == (self.server == 'HTTP')
                          message: handle.model.steps is required when server is HTTP, and is not allowed otherwise
                        - rule: "!has(self.samples) || (self.server != 'RayServe' && (!has(self.steps) || has(self.steps.infer)))"
                          message: handle.model.samples is not supported for RayServe, and requires steps.infer when server is HTTP
                    check:
                      description: "A command that checks the new files before the app is told to reload. Any exit code but 0 refuses the edit: the old files come back, and the app is not told. With fileWatch, the app may have read the files by then. Pods that start on the edit, as in a release, run it as a gate. A rollback is not checked. The container's image needs sh."
                      type: object
                      required:
                        - container
                        - command
                      properties:
                        container:
                          description: The container in which the command runs, such as httpd.
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
                              message: container must be a valid container name, consisting of lowercase letters, digits or hyphens
                        command:
                          description: "The program and its arguments, such as [httpd, -t]. It runs with the container's user, variables and working directory, after the new files are in place. A changed command only reaches new pods: run kubectl reload pin."
                          type: array
                          minItems: 1
                          maxItems: 16
                          items:
                            type: string
                            maxLength: 4096
                          x-kubernetes-list-type: atomic
                    verify:
                      description: How to confirm that the app is running the revision. Without it, a reloaded pod counts as running the edit if the app has read each changed file, and check, preflight.command or a new pod has shown that the files are valid. Otherwise kubectl reload wait exits with 3. A gate does not confirm a reload, because an app can pass it on its old config. The model and restart handles need no verify, nor does exec, unless its command ends in a signal.
                      type: object
                      properties:
                        workers:
                          description: "Checks that a master process, such as nginx or haproxy, starts new workers after the signal. This proves that the master reacted, but not that it read the files: some programs give new workers the old config. Requires handle.signal."
                          type: string
                          enum:
                            - Renewed
                        http:
                          description: "Polls an HTTP endpoint that reports the app's current config, until the response matches or the timeout expires. The response must depend on the loaded config: a URL that passes for any config, such as a health check, proves nothing."
                          type: object
                          required:
                            - port
                            - path
                          properties:
                            port:
                              description: The port that the app listens on at localhost.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 65535
                            path:
                              description: The request path, including any query string, such as /version.
                              type: string
                              maxLength: 1024
                              x-kubernetes-validations:
                                - rule: self.matches("^/[\\x21-\\x7e]*$")
                                  message: path must start with / and contain no spaces, such as /version
                            jsonPath:
                              description: The path to the value in a JSON response, such as $.version. Defaults to the whole body, with surrounding whitespace removed.
                              type: string
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                  message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                            equals:
                              description: "The expected response: either the content of a file in the revision, or the revision name. A match proves that the app has read this one value. It confirms nothing if the edit has left that value as it was. Can only be omitted if you set expect and use handle.http with an endpoint that returns after the reload is complete."
                              type: object
                              properties:
                                source:
                                  description: The name of an entry in spec.sources. Requires key.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: source must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                                key:
                                  description: The key whose value the response must equal, ignoring surrounding whitespace. Requires source.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: key must consist of letters, digits, hyphens, underscores or dots, and must not start with two dots
                                revision:
                                  description: Requires the response to equal the revision name, which the app can read from the ..revision file next to its config.
                                  type: string
                                  enum:
                                    - Name
                              x-kubernetes-validations:
                                - rule: "has(self.revision) ? !has(self.source) && !has(self.key) : has(self.source) && has(self.key)"
                                  message: equals must specify either source and key, or revision
                            scheme:
                              description: The scheme to connect with. With HTTPS, the certificate is only verified if ca is set.
                              type: string
                              enum:
                                - HTTP
                                - HTTPS
                              default: HTTP
                            ca:
                              description: PEM-encoded CA certificates for verifying the app's certificate. The hostname is not verified, because the app is reached by IP address.
                              type: object
                              properties:
                                configMap:
                                  description: A ConfigMap in the policy's namespace.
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
                                  description: A Secret in the policy's namespace.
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
                            auth:
                              description: The credentials to send. Only the sidecar has access to them. If set, messages include the response status but not the body.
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
                                  description: A Secret in the policy's namespace. Its keys are username and password for Basic; token for Bearer; clientId, clientSecret and tokenUrl for OAuth2; tls.crt and tls.key for Certificate.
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
                                          description: A ConfigMap in the policy's namespace.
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
                                          description: A Secret in the policy's namespace.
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
                            expect:
                              description: The criteria for a successful response. Defaults to any 2xx status.
                              type: object
                              properties:
                                status:
                                  description: The status codes that indicate success, such as [200, 204]. Defaults to any 2xx status.
                                  type: array
                                  minItems: 1
                                  maxItems: 16
                                  items:
                                    type: integer
                                    format: int32
                                    minimum: 200
                                    maximum: 599
                                  x-kubernetes-list-type: set
                                jsonPath:
                                  description: The path to the value in a JSON response, such as $.status. Defaults to the whole body, with surrounding whitespace removed.
                                  type: string
                                  maxLength: 256
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                      message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                                matches:
                                  description: An RE2 regular expression that the value must match, such as ^(ok|warm)$. It is not anchored by default.
                                  type: string
                                  minLength: 1
                                  maxLength: 256
                                  x-kubernetes-validations:
                                    - rule: "''.matches(self) in [true, false]"
                                      message: matches must be a valid RE2 regular expression; lookarounds and backreferences are not supported
                          x-kubernetes-validations:
                            - rule: "!has(self.ca) || self.scheme == 'HTTPS'"
                              message: ca can only be set when scheme is HTTPS
                            - rule: "!has(self.auth) || self.auth.type != 'Certificate' || self.scheme == 'HTTPS'"
                              message: auth.type can only be Certificate when scheme is HTTPS
                            - rule: has(self.equals) || has(self.expect)
                              message: verify.http must specify equals or expect
                        log:
                          description: "An RE2 pattern, such as settings reloaded. A pod confirms the reload if its app logs a matching line after the trigger: within the timeout, and with fileWatch within at least 70s. Choose a line that only a success prints. The operator searches the container that the handle names, or else those that mount the files. A missing line rolls nothing back: the pod is unknown, and kubectl reload wait exits with 3."
                          type: string
                          minLength: 1
                          maxLength: 256
                          x-kubernetes-validations:
                            - rule: "''.matches(self) in [true, false]"
                              message: log must be a valid RE2 regular expression; lookarounds and backreferences are not supported
                      x-kubernetes-validations:
                        - rule: "[has(self.workers), has(self.http), has(self.log)].filter(given, given).size() == 1"
                          message: verify must specify exactly one of workers, http or log
                    timeout:
                      description: The time limit for each attempt on a pod, including the check, the reload and verification. The app may be unready for this long. A Ready pod gets at least 5m to answer the request of the handle http. Without verify, the first wave also waits this long for the app to load its files, unless the sidecar has seen the app read them. A duration from 1s to 10m.
                      type: string
                      default: 20s
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('10m')
                          message: timeout must be a duration between 1s and 10m, in a format such as 30s or 1h30m
                    retries:
                      description: The number of times that a pod retries after a failed attempt.
                      type: integer
                      format: int32
                      default: 1
                      minimum: 0
                      maximum: 10
                    restartOn:
                      description: Config that the app only reads at startup. Editing it replaces the pods, while any other edit reloads them.
                      type: object
                      properties:
                        auto:
                          description: Whether pods are also replaced if a reload is not enough. If the canary does not read an edit, all pods are replaced. If it reads files that nothing has checked, it alone is replaced. This also replaces pods that hold state. It cannot see that an app applies only a part of a file.
                          type: boolean
                        keys:
                          description: Source keys that require a restart, such as listen.conf. Use * as a wildcard, as in listen.*.
                          type: array
                          minItems: 1
                          maxItems: 64
                          items:
                            type: string
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches("^[-._a-zA-Z0-9]*[*]?[-._a-zA-Z0-9]*$")
                                message: each restartOn key must be a source key with at most one wildcard, such as listen.conf or listen.*
                          x-kubernetes-list-type: set
                        sources:
                          description: "Entire sources that require a restart, such as ConfigMap/web. The sidecar does not manage their volumes. Requires variables: true."
                          type: array
                          minItems: 1
                          maxItems: 64
                          items:
                            type: string
                            maxLength: 263
                          x-kubernetes-list-type: set
                        variables:
                          description: Whether keys that are used as environment variables also require a restart. Unless this is true, pods that use such keys do not get the sidecar.
                          type: boolean
                          default: false
                        timeout:
                          description: How long a new pod has to become Ready after its first container starts. A duration from 1s to 1h.
                          type: string
                          default: 5m
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('1h')
                              message: timeout must be a duration between 1s and 1h, in a format such as 30s or 1h30m
                      x-kubernetes-validations:
                        - rule: has(self.keys) || self.variables || (has(self.auto) && self.auto)
                          message: restartOn must specify keys, or set auto or variables to true
                        - rule: "!has(self.sources) || self.variables"
                          message: restartOn.sources can only be set when variables is true
                  x-kubernetes-validations:
                    - rule: "[has(self.restart), has(self.signal), has(self.http), has(self.exec), has(self.fileWatch), has(self.model)].filter(given, given).size() == 1"
                      message: handle must specify exactly one of restart, signal, http, exec, fileWatch, model
                    - rule: "!has(self.verify) || !has(self.verify.workers) || has(self.signal)"
                      message: handle.verify.workers requires handle.signal; use verify.http with other handles
                    - rule: "!has(self.verify) || !has(self.verify.http) || has(self.verify.http.equals) || has(self.http)"
                      message: handle.verify.http requires equals unless handle.http is set, because a stale response could be mistaken for a successful reload
                    - rule: "!has(self.restartOn) || !has(self.restart)"
                      message: handle.restartOn cannot be combined with handle.restart, which already replaces pods for every edit
                    - rule: "!has(self.check) || !has(self.restart)"
                      message: handle.check cannot be combined with handle.restart, which reloads no app; use preflight.command
                preflight:
                  description: Checks that validate an edit, and compare it with the stable revision, before the first wave. An edit that fails them never reaches a pod.
                  type: object
                  properties:
                    jsonSchema:
                      description: Schemas that keys must conform to. Errors include the path that does not match.
                      type: array
                      maxItems: 16
                      items:
                        type: object
                        required:
                          - source
                          - key
                          - schema
                        properties:
                          source:
                            description: The name of the ConfigMap or Secret.
                            type: string
                            minLength: 1
                            maxLength: 253
                          key:
                            description: The key to validate. If its name ends in .json or .jsonc, it is parsed as JSON, with comments and trailing commas. Otherwise it is parsed as YAML 1.2 with merge keys, so yes and on are strings. Each document that is not empty must match. A schema with fields is refused for other formats, such as .properties and .toml.
                            type: string
                            minLength: 1
                            maxLength: 253
                          schema:
                            description: A self-contained JSON Schema. Draft 2020-12 is assumed unless $schema specifies another draft. The keyword format is enforced, and its duration is that of ISO 8601, such as PT30S. $dynamicRef is followed if its anchor is unique or belongs to the root schema, and refused otherwise. An invalid schema holds every edit, and kubectl reload lint reports it.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-list-type: atomic
                    command:
                      description: Runs the app's config checker, or starts the app, in a separate pod. Requires the jobGate Helm value, because the check runs as a Job.
                      type: object
                      properties:
                        container:
                          description: The container whose image, user, files and variables the check uses. Defaults to the first container that reads a source.
                          type: string
                          maxLength: 63
                        command:
                          description: A command that validates the config, such as [nginx, -t]. It must exit with status 0. It is not run in a shell.
                          type: array
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            maxLength: 1024
                          x-kubernetes-list-type: atomic
                        staysUp:
                          description: An alternative to command that starts the app itself and requires it to keep running for this long. A duration from 1s to 10m.
                          type: string
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('10m')
                              message: staysUp must be a duration between 1s and 10m, in a format such as 30s or 1h30m
                        timeout:
                          description: The time limit for the check, including the image pull. A duration from 1s to 1h.
                          type: string
                          default: 2m
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('1h')
                              message: timeout must be a duration between 1s and 1h, in a format such as 30s or 1h30m
                      x-kubernetes-validations:
                        - rule: has(self.command) != has(self.staysUp)
                          message: preflight.command must specify exactly one of command or staysUp
                    maxGrowth:
                      description: How much a key can grow relative to the stable revision. For example, 50% allows a 100 KB key to grow to 150 KB. Keys of up to 16 KiB are exempt. Secrets are checked only if the limit is below its default.
                      type: string
                      maxLength: 6
                      x-kubernetes-validations:
                        - rule: self.matches("^[1-9][0-9]{0,4}%$")
                          message: maxGrowth must be a percentage from 1% to 99999%
                    maxShrink:
                      description: How much the total size of a source can shrink relative to the stable revision. For example, 50% allows a 100 KB source to shrink to 50 KB, and 100% disables the limit. Sources of up to 1 KiB are exempt. Secrets are checked only if the limit is below its default.
                      type: string
                      maxLength: 4
                      x-kubernetes-validations:
                        - rule: self.matches("^([1-9][0-9]?|100)%$")
                          message: maxShrink must be a percentage from 1% to 100%
                    allow:
                      description: Edits to allow that are otherwise rejected. Empty allows clearing a key of a ConfigMap that has several lines in the stable revision, or removing all keys from a ConfigMap that has several. A Secret may always be emptied.
                      type: array
                      maxItems: 1
                      items:
                        type: string
                        enum:
                          - Empty
                      x-kubernetes-list-type: set
                trigger:
                  description: How long to wait after an edit, so that several edits can be combined into one rollout.
                  type: object
                  properties:
                    quiet:
                      description: How long to wait for further edits before starting a rollout. Defaults to 0s if the policy has one source, and 2s otherwise. A duration from 0s to 10m.
                      type: string
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('0s') && duration(self) <= duration('10m')
                          message: quiet must be a duration between 0s and 10m, in a format such as 30s or 1h30m
                    maxWait:
                      description: The maximum delay between the first edit and the start of the rollout, even if edits keep arriving. A duration from 0s to 1h.
                      type: string
                      default: 30s
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('0s') && duration(self) <= duration('1h')
                          message: maxWait must be a duration between 0s and 1h, in a format such as 30s or 1h30m
                    minInterval:
                      description: The minimum time between the starts of two rollouts. A duration from 0s to 24h.
                      type: string
                      default: 0s
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('0s') && duration(self) <= duration('24h')
                          message: minInterval must be a duration between 0s and 24h, in a format such as 30s or 1h30m
                    renewalInterval:
                      description: The minimum time between pod replacements for automatically renewed Secrets. A duration from 0s to 24h.
                      type: string
                      default: 10m
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('0s') && duration(self) <= duration('24h')
                          message: renewalInterval must be a duration between 0s and 24h, in a format such as 30s or 1h30m
                  x-kubernetes-validations:
                    - rule: '!has(self.quiet) || !self.quiet.matches("^([0-9]{1,5}(h|m|s|ms))+$") || !self.maxWait.matches("^([0-9]{1,5}(h|m|s|ms))+$") || duration(self.quiet) <= duration(self.maxWait)'
                      message: trigger.quiet must not be longer than trigger.maxWait
                waves:
                  description: The steps of a rollout. Each wave starts after the previous wave has finished baking and passed its gates. A wave that does not add any pods has no bake.
                  type: array
                  minItems: 1
                  maxItems: 16
                  items:
                    type: object
                    required:
                      - upTo
                    properties:
                      upTo:
                        description: The total number of pods to update by the end of this wave, including earlier waves. Can be a number, such as 1, or a percentage of all pods, such as 10%, rounded up.
                        maxLength: 32
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                          - rule: 'type(self) == int ? self >= 1 && self <= 100000 : self in ["1%","2%","3%","4%","5%","6%","7%","8%","9%","10%","11%","12%","13%","14%","15%","16%","17%","18%","19%","20%","21%","22%","23%","24%","25%","26%","27%","28%","29%","30%","31%","32%","33%","34%","35%","36%","37%","38%","39%","40%","41%","42%","43%","44%","45%","46%","47%","48%","49%","50%","51%","52%","53%","54%","55%","56%","57%","58%","59%","60%","61%","62%","63%","64%","65%","66%","67%","68%","69%","70%","71%","72%","73%","74%","75%","76%","77%","78%","79%","80%","81%","82%","83%","84%","85%","86%","87%","88%","89%","90%","91%","92%","93%","94%","95%","96%","97%","98%","99%","100%"]'
                            message: upTo must be an integer from 1 to 100000 (without quotes), or a percentage from 1% to 100%
                      bake:
                        description: How long the gates must keep passing after the last pod in the wave is updated. A duration from 0s to 24h.
                        type: string
                        default: 30s
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('0s') && duration(self) <= duration('24h')
                            message: bake must be a duration between 0s and 24h, in a format such as 30s or 1h30m
                      minBake:
                        description: If set, the bake can end after this time, once the gates have seen enough. The time saved is added to the last bake. It has no effect in the last wave, or with 20 pods or more. A duration from 30s to 24h.
                        type: string
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('30s') && duration(self) <= duration('24h')
                            message: minBake must be a duration between 30s and 24h, in a format such as 30s or 1h30m
                      approval:
                        description: If Required, the wave does not start until it is approved by a ReloadRequest. This also works for the first wave.
                        type: string
                        enum:
                          - Required
                      spread:
                        description: A node label, such as topology.kubernetes.io/zone. The wave selects pods evenly across its values.
                        type: string
                        maxLength: 317
                        x-kubernetes-validations:
                          - rule: self.matches("^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$")
                            message: spread must be a valid label key, such as topology.kubernetes.io/zone
                  x-kubernetes-list-type: atomic
                  x-kubernetes-validations:
                    - rule: "[self.map(w, type(w.upTo) == int, int(w.upTo))].all(counts, counts.isSorted() && counts.all(a, counts.exists_one(b, a == b)))"
                      message: pod counts in upTo must increase with each wave
                    - rule: '[["1%","2%","3%","4%","5%","6%","7%","8%","9%","10%","11%","12%","13%","14%","15%","16%","17%","18%","19%","20%","21%","22%","23%","24%","25%","26%","27%","28%","29%","30%","31%","32%","33%","34%","35%","36%","37%","38%","39%","40%","41%","42%","43%","44%","45%","46%","47%","48%","49%","50%","51%","52%","53%","54%","55%","56%","57%","58%","59%","60%","61%","62%","63%","64%","65%","66%","67%","68%","69%","70%","71%","72%","73%","74%","75%","76%","77%","78%","79%","80%","81%","82%","83%","84%","85%","86%","87%","88%","89%","90%","91%","92%","93%","94%","95%","96%","97%","98%","99%","100%"]].all(percents, self.map(w, w.upTo in percents, w.upTo) == percents.filter(p, self.exists(w, w.upTo == p)))'
                      message: percentages in upTo must increase with each wave
                    - rule: self.size() == 0 || self[self.size() - 1].upTo == '100%'
                      message: the last wave must reach 100%
                gates:
                  description: The checks that must pass during each bake before the next wave starts.
                  type: object
                  properties:
                    readiness:
                      description: Requires every updated pod to stay Ready during the bake. Always enabled.
                      type: object
                      properties:
                        restarts:
                          description: The total number of times that a pod's app containers can restart between applying the revision and the end of the bake.
                          type: integer
                          format: int32
                          default: 0
                          minimum: 0
                          maximum: 100
                    http:
                      description: HTTP probes that every updated pod must pass while a wave is baking.
                      type: array
                      maxItems: 8
                      items:
                        type: object
                        required:
                          - name
                          - port
                          - path
                        properties:
                          name:
                            description: The name of the gate, such as errors. It must be unique among all gates of the policy.
                            type: string
                            minLength: 1
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
                                message: name must consist of lowercase letters, digits or hyphens, such as errors
                              - rule: "!(self in ['job', 'readiness', 'refusal'])"
                                message: the names job, readiness and refusal are reserved for built-in gates
                          port:
                            description: The port that the app listens on at the pod's IP address.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 65535
                          path:
                            description: The request path, including any query string, such as /health/config.
                            type: string
                            maxLength: 1024
                            x-kubernetes-validations:
                              - rule: self.matches("^/[\\x21-\\x7e]*$")
                                message: path must start with / and contain no spaces, such as /health/config
                          scheme:
                            description: The scheme to connect with. With HTTPS, the certificate is only verified if ca is set.
                            type: string
                            enum:
                              - HTTP
                              - HTTPS
                            default: HTTP
                          ca:
                            description: PEM-encoded CA certificates for verifying the app's certificate. The hostname is not verified, because the app is reached by IP address.
                            type: object
                            properties:
                              configMap:
                                description: A ConfigMap in the policy's namespace.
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
                                description: A Secret in the policy's namespace.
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
                          auth:
                            description: The credentials to send. Only the sidecar has access to them. If set, messages include the response status but not the body.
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
                                description: A Secret in the policy's namespace. Its keys are username and password for Basic; token for Bearer; clientId, clientSecret and tokenUrl for OAuth2; tls.crt and tls.key for Certificate.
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
                                        description: A ConfigMap in the policy's namespace.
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
                                        description: A Secret in the policy's namespace.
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
                          expect:
                            description: The criteria for a successful response. Defaults to any 2xx status.
                            type: object
                            properties:
                              status:
                                description: The status codes that indicate success, such as [200, 204]. Defaults to any 2xx status.
                                type: array
                                minItems: 1
                                maxItems: 16
                                items:
                                  type: integer
                                  format: int32
                                  minimum: 200
                                  maximum: 599
                                x-kubernetes-list-type: set
                              jsonPath:
                                description: The path to the value in a JSON response, such as $.status. Defaults to the whole body, with surrounding whitespace removed.
                                type: string
                                maxLength: 256
                                x-kubernetes-validations:
                                  - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                    message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                              matches:
                                description: An RE2 regular expression that the value must match, such as ^(ok|warm)$. It is not anchored by default.
                                type: string
                                minLength: 1
                                maxLength: 256
                                x-kubernetes-validations:
                                  - rule: "''.matches(self) in [true, false]"
                                    message: matches must be a valid RE2 regular expression; lookarounds and backreferences are not supported
                          interval:
                            description: How often to probe the pods. The first probe comes 2 s into the bake, and a shorter bake waits for it. A duration from 1s to 10m.
                            type: string
                            default: 10s
                            maxLength: 32
                            x-kubernetes-validations:
                              - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('10m')
                                message: interval must be a duration between 1s and 10m, in a format such as 30s or 1h30m
                          failures:
                            description: The number of consecutive failed rounds of probes after which the rollout fails.
                            type: integer
                            format: int32
                            default: 3
                            minimum: 1
                            maximum: 10
                        x-kubernetes-validations:
                          - rule: "!has(self.ca) || self.scheme == 'HTTPS'"
                            message: ca can only be set when scheme is HTTPS
                          - rule: "!has(self.auth) || self.auth.type != 'Certificate' || self.scheme == 'HTTPS'"
                            message: auth.type can only be Certificate when scheme is HTTPS
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    exec:
                      description: Commands that must exit with 0 in every updated pod while a wave is baking. They also run in pods on stable, for comparison. Requires a handle that reloads, and sh in the container's image. A ReloadClass cannot set this field.
                      type: array
                      maxItems: 4
                      items:
                        type: object
                        required:
                          - name
                          - container
                          - command
                        properties:
                          name:
                            description: The name of the gate, such as errors. It must be unique among all gates of the policy.
                            type: string
                            minLength: 1
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
                                message: name must consist of lowercase letters, digits or hyphens, such as errors
                              - rule: "!(self in ['job', 'readiness', 'refusal'])"
                                message: the names job, readiness and refusal are reserved for built-in gates
                          container:
                            description: The container in which the command runs, such as httpd.
                            type: string
                            minLength: 1
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
                                message: container must be a valid container name, consisting of lowercase letters, digits or hyphens
                          command:
                            description: "The program and its arguments, such as [nslookup, db.shop.test, 127.0.0.1]. It runs with the container's user, variables and working directory, after the new files are in place. A changed command only reaches new pods: run kubectl reload pin."
                            type: array
                            minItems: 1
                            maxItems: 16
                            items:
                              type: string
                              maxLength: 4096
                            x-kubernetes-list-type: atomic
                          timeout:
                            description: The time after which the command is killed, and counts as failed. A duration from 1s to 1m.
                            type: string
                            default: 5s
                            maxLength: 32
                            x-kubernetes-validations:
                              - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('1m')
                                message: timeout must be a duration between 1s and 1m, in a format such as 30s or 1h30m
                          interval:
                            description: How often to probe the pods. The first probe comes 2 s into the bake, and a shorter bake waits for it. A duration from 1s to 10m.
                            type: string
                            default: 10s
                            maxLength: 32
                            x-kubernetes-validations:
                              - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('10m')
                                message: interval must be a duration between 1s and 10m, in a format such as 30s or 1h30m
                          failures:
                            description: The number of consecutive failed rounds of probes after which the rollout fails.
                            type: integer
                            format: int32
                            default: 3
                            minimum: 1
                            maximum: 10
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    metrics:
                      description: Queries to run against Prometheus, or any URL that returns JSON, while a wave is baking.
                      type: array
                      maxItems: 8
                      items:
                        type: object
                        required:
                          - name
                        properties:
                          name:
                            description: The name of the gate, such as errors. It must be unique among all gates of the policy.
                            type: string
                            minLength: 1
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
                                message: name must consist of lowercase letters, digits or hyphens, such as errors
                              - rule: "!(self in ['job', 'readiness', 'refusal'])"
                                message: the names job, readiness and refusal are reserved for built-in gates
                          prometheus:
                            description: The Prometheus query to run.
                            type: object
                            required:
                              - address
                            properties:
                              address:
                                description: The address of Prometheus or a compatible server, without /api/v1/query, such as http://prometheus.monitoring:9090.
                                type: string
                                maxLength: 1024
                                x-kubernetes-validations:
                                  - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+(/[-A-Za-z0-9._~%/]*)?$")
                                    message: address must be an HTTP or HTTPS URL with no credentials, query or fragment, such as http://prometheus.monitoring:9090
                              query:
                                description: A PromQL query whose results must be between min and max. {{canary}} and {{control}} expand to regular expressions that match the names of updated and stable pods, as in max(queue_length{pod=~"{{canary}}"}).
                                type: string
                                minLength: 1
                                maxLength: 4096
                              errors:
                                description: An error counter to use instead of query, without rate(), such as sum(errors_total{pod=~"{{pods}}"}). It is queried for both updated and stable pods, and compared as in gates.errors.
                                type: string
                                minLength: 1
                                maxLength: 4096
                              requests:
                                description: The counter of all requests, for use with errors. If omitted, errors per pod are compared.
                                type: string
                                minLength: 1
                                maxLength: 4096
                              token:
                                description: The bearer token to send. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as http://prometheus.monitoring:9090.
                                type: object
                                required:
                                  - secret
                                properties:
                                  secret:
                                    description: A Secret in the policy's own namespace.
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
                              basicAuth:
                                description: Basic authentication credentials, as an alternative to token. The Secret requires the same annotation.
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
                              auth:
                                description: A login, such as OAuth2 or a client certificate. Its header replaces that of token or basicAuth. The Secret requires the same annotation. For OAuth2, add the token server's origin after a comma.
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
                                    description: A Secret in the policy's namespace. Its keys are username and password for Basic; token for Bearer; clientId, clientSecret and tokenUrl for OAuth2; tls.crt and tls.key for Certificate.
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
                                            description: A ConfigMap in the policy's namespace.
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
                                            description: A Secret in the policy's namespace.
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
                              headers:
                                description: Additional request headers, such as a tenant ID.
                                type: array
                                maxItems: 4
                                items:
                                  type: object
                                  required:
                                    - name
                                  properties:
                                    name:
                                      description: The header's name.
                                      type: string
                                      maxLength: 64
                                      x-kubernetes-validations:
                                        - rule: self.matches("^[-A-Za-z0-9]+$")
                                          message: name must be a valid header name, such as X-Scope-OrgID
                                    value:
                                      description: A literal value. Do not use this for secrets.
                                      type: string
                                      maxLength: 1024
                                      x-kubernetes-validations:
                                        - rule: self.matches("^[ -~]+$")
                                          message: value must be a single line of printable ASCII
                                    secret:
                                      description: The Secret that contains the value. It requires the same annotation as the token Secret.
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
                                  x-kubernetes-validations:
                                    - rule: has(self.value) != has(self.secret)
                                      message: a header must specify exactly one of value or secret
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                              ca:
                                description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                                type: object
                                required:
                                  - secret
                                properties:
                                  secret:
                                    description: A Secret in the policy's own namespace.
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
                            x-kubernetes-validations:
                              - rule: has(self.query) != has(self.errors) && (has(self.errors) || !has(self.requests))
                                message: prometheus must specify exactly one of query or errors, and requests can only be used with errors
                              - rule: (!has(self.errors) || self.errors.contains('{{pods}}')) && (!has(self.requests) || self.requests.contains('{{pods}}'))
                                message: the errors and requests queries must contain a pod selector, such as pod=~"{{pods}}"
                          json:
                            description: A URL that returns JSON, as an alternative to prometheus.
                            type: object
                            required:
                              - url
                              - jsonPath
                            properties:
                              url:
                                description: The URL to send a GET request to. {{canary}} and {{control}} expand to comma-separated pod names. {{from}} and {{to}} expand to the start of the bake and the current time in Unix seconds, and {{fromTime}} and {{toTime}} to the same times in RFC 3339 format.
                                type: string
                                maxLength: 4096
                                x-kubernetes-validations:
                                  - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+/[!-~]*$")
                                    message: url must be an HTTP or HTTPS URL with a path, and must not contain credentials or spaces
                              jsonPath:
                                description: The path to the number in the response, such as $.values[0]. For a list, the last entry is used.
                                type: string
                                maxLength: 256
                                x-kubernetes-validations:
                                  - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                    message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                              token:
                                description: The bearer token to send. The Secret must have a fleetreload.dev/send-to annotation set to the server's origin, such as http://prometheus.monitoring:9090.
                                type: object
                                required:
                                  - secret
                                properties:
                                  secret:
                                    description: A Secret in the policy's own namespace.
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
                              basicAuth:
                                description: Basic authentication credentials, as an alternative to token. The Secret requires the same annotation.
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
                              auth:
                                description: A login, such as OAuth2 or a client certificate. Its header replaces that of token or basicAuth. The Secret requires the same annotation. For OAuth2, add the token server's origin after a comma.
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
                                    description: A Secret in the policy's namespace. Its keys are username and password for Basic; token for Bearer; clientId, clientSecret and tokenUrl for OAuth2; tls.crt and tls.key for Certificate.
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
                                            description: A ConfigMap in the policy's namespace.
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
                                            description: A Secret in the policy's namespace.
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
                              headers:
                                description: Additional request headers, such as a tenant ID.
                                type: array
                                maxItems: 4
                                items:
                                  type: object
                                  required:
                                    - name
                                  properties:
                                    name:
                                      description: The header's name.
                                      type: string
                                      maxLength: 64
                                      x-kubernetes-validations:
                                        - rule: self.matches("^[-A-Za-z0-9]+$")
                                          message: name must be a valid header name, such as X-Scope-OrgID
                                    value:
                                      description: A literal value. Do not use this for secrets.
                                      type: string
                                      maxLength: 1024
                                      x-kubernetes-validations:
                                        - rule: self.matches("^[ -~]+$")
                                          message: value must be a single line of printable ASCII
                                    secret:
                                      description: The Secret that contains the value. It requires the same annotation as the token Secret.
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
                                  x-kubernetes-validations:
                                    - rule: has(self.value) != has(self.secret)
                                      message: a header must specify exactly one of value or secret
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                              ca:
                                description: PEM-encoded CA certificates for an HTTPS address. Defaults to the publicly trusted CAs.
                                type: object
                                required:
                                  - secret
                                properties:
                                  secret:
                                    description: A Secret in the policy's own namespace.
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
                          min:
                            description: The minimum allowed for each value in the result. A number in quotes, such as "0.01".
                            type: string
                            maxLength: 32
                            x-kubernetes-validations:
                              - rule: self.matches("^-?[0-9]+([.][0-9]+)?$")
                                message: min must be a decimal number, such as "0.01"
                          max:
                            description: The maximum allowed for each value in the result. A number in quotes, such as "0.01".
                            type: string
                            maxLength: 32
                            x-kubernetes-validations:
                              - rule: self.matches("^-?[0-9]+([.][0-9]+)?$")
                                message: max must be a decimal number, such as "0.01"
                          interval:
                            description: How often to run the query. A duration from 1s to 10m.
                            type: string
                            default: 15s
                            maxLength: 32
                            x-kubernetes-validations:
                              - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('10m')
                                message: interval must be a duration between 1s and 10m, in a format such as 30s or 1h30m
                          failures:
                            description: The number of consecutive out-of-range results after which the rollout fails.
                            type: integer
                            format: int32
                            default: 1
                            minimum: 1
                            maximum: 10
                          noData:
                            description: How to handle an empty result. With Pause, the wave waits and reports the reason.
                            type: string
                            enum:
                              - Pause
                              - Fail
                              - Pass
                            default: Pause
                          mode:
                            description: Enforce stops a rollout that fails the gate. Observe only shows the result.
                            type: string
                            enum:
                              - Enforce
                              - Observe
                            default: Enforce
                        x-kubernetes-validations:
                          - rule: has(self.prometheus) != has(self.json)
                            message: a metrics gate must specify exactly one of prometheus or json
                          - rule: (has(self.min) || has(self.max)) != (has(self.prometheus) && has(self.prometheus.errors))
                            message: a metrics gate requires min or max, unless it uses prometheus.errors, which allows neither
                          - rule: "!has(self.min) || !has(self.max) || double(self.min) <= double(self.max)"
                            message: min must be less than or equal to max
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    job:
                      description: A smoke test that runs as a Job once per bake and must succeed. This gate is named job.
                      type: object
                      required:
                        - template
                      properties:
                        template:
                          description: The pod template for the Job.
                          type: object
                          required:
                            - spec
                          properties:
                            metadata:
                              description: The pod's labels and annotations.
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            spec:
                              description: The pod's spec, as in a Job.
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                        timeout:
                          description: The time limit for the Job. A duration from 10s to 24h.
                          type: string
                          default: 10m
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('10s') && duration(self) <= duration('24h')
                              message: timeout must be a duration between 10s and 24h, in a format such as 30s or 1h30m
                    errors:
                      description: Compares the errors, latency and throughput of updated pods with stable pods, or with the period before the edit, using counters and logs. Enabled by default.
                      type: object
                      properties:
                        mode:
                          description: Enforce stops a rollout that fails the gate. Observe only shows the result. Disabled does not read any logs or metrics.
                          type: string
                          enum:
                            - Enforce
                            - Observe
                            - Disabled
                          default: Enforce
                        tryPorts:
                          description: Unless this is false, the gate looks for a metrics page on the HTTP ports of a pod that names none.
                          type: boolean
                        rejectedReloads:
                          description: Detect fails the gate if an app logs a new error about its config right after its files are swapped. Defaults to Detect.
                          type: string
                          enum:
                            - Detect
                            - Ignore
                        counter:
                          description: Custom counters to use instead of the well-known counters and log formats.
                          type: object
                          required:
                            - errors
                          properties:
                            errors:
                              description: The counter of errors, such as orders_total{result="failed"}. Its series are summed.
                              type: string
                              maxLength: 200
                              x-kubernetes-validations:
                                - rule: self.matches("^[A-Za-z_:][A-Za-z0-9_:]*(\\{\\w+=\"[^\"]*\"(, ?\\w+=\"[^\"]*\")*\\})?$")
                                  message: errors must be a counter name, such as orders_total or orders_total{result="failed"}
                            requests:
                              description: The counter of all requests. If omitted, errors per second are compared.
                              type: string
                              maxLength: 200
                              x-kubernetes-validations:
                                - rule: self.matches("^[A-Za-z_:][A-Za-z0-9_:]*(\\{\\w+=\"[^\"]*\"(, ?\\w+=\"[^\"]*\")*\\})?$")
                                  message: requests must be a counter name, such as orders_total or orders_total{result="failed"}
                            port:
                              description: The metrics port. Defaults to the prometheus.io/port annotation, or the port named metrics.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 65535
                            path:
                              description: The metrics path. Defaults to the prometheus.io/path annotation, or /metrics.
                              type: string
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches("^/[!-~]*$")
                                  message: path must begin with /, such as /metrics
                        pattern:
                          description: An RE2 regular expression that matches error lines in the log. Used instead of the well-known counters and log formats.
                          type: string
                          minLength: 1
                          maxLength: 256
                          x-kubernetes-validations:
                            - rule: "''.matches(self) in [true, false]"
                              message: pattern must be a valid RE2 regular expression; lookarounds and backreferences are not supported
                    refusal:
                      description: Searches the app's log for a message indicating that it rejected the config. This gate is named refusal.
                      type: object
                      required:
                        - container
                        - phrases
                      properties:
                        container:
                          description: The container whose log is read.
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
                              message: container must be a valid container name, consisting of lowercase letters, digits or hyphens
                        phrases:
                          description: The gate fails if a log line contains one of these, such as Error reloading config.
                          type: array
                          minItems: 1
                          maxItems: 8
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                          x-kubernetes-list-type: atomic
                        ignore:
                          description: A log line does not count if it also contains one of these.
                          type: array
                          maxItems: 8
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                          x-kubernetes-list-type: atomic
                  x-kubernetes-validations:
                    - rule: "!has(self.http) || !has(self.exec) || self.http.all(h, !self.exec.exists(m, m.name == h.name))"
                      message: gate names must be unique across http and exec
                    - rule: "!has(self.http) || !has(self.metrics) || self.http.all(h, !self.metrics.exists(m, m.name == h.name))"
                      message: gate names must be unique across http and metrics
                    - rule: "!has(self.exec) || !has(self.metrics) || self.exec.all(h, !self.metrics.exists(m, m.name == h.name))"
                      message: gate names must be unique across exec and metrics
                maxUnavailable:
                  description: The maximum number of pods that can be unavailable at the same time, because they are being updated or became unready during the rollout. A retry also counts the unready pods that still run the edit. It also applies to pods that still serve in a rollback. Can be a number or a percentage of all pods, rounded down to a minimum of 1.
                  maxLength: 32
                  x-kubernetes-int-or-string: true
                  x-kubernetes-validations:
                    - rule: 'type(self) == int ? self >= 1 && self <= 100000 : self in ["1%","2%","3%","4%","5%","6%","7%","8%","9%","10%","11%","12%","13%","14%","15%","16%","17%","18%","19%","20%","21%","22%","23%","24%","25%","26%","27%","28%","29%","30%","31%","32%","33%","34%","35%","36%","37%","38%","39%","40%","41%","42%","43%","44%","45%","46%","47%","48%","49%","50%","51%","52%","53%","54%","55%","56%","57%","58%","59%","60%","61%","62%","63%","64%","65%","66%","67%","68%","69%","70%","71%","72%","73%","74%","75%","76%","77%","78%","79%","80%","81%","82%","83%","84%","85%","86%","87%","88%","89%","90%","91%","92%","93%","94%","95%","96%","97%","98%","99%","100%"]'
                      message: maxUnavailable must be an integer from 1 to 100000 (without quotes), or a percentage from 1% to 100%
                maxFailures:
                  description: The number or percentage of pods that can fail without failing the rollout. If 0, the first failure fails the rollout.
                  maxLength: 32
                  x-kubernetes-int-or-string: true
                  x-kubernetes-validations:
                    - rule: 'type(self) == int ? self >= 0 && self <= 100000 : self in ["1%","2%","3%","4%","5%","6%","7%","8%","9%","10%","11%","12%","13%","14%","15%","16%","17%","18%","19%","20%","21%","22%","23%","24%","25%","26%","27%","28%","29%","30%","31%","32%","33%","34%","35%","36%","37%","38%","39%","40%","41%","42%","43%","44%","45%","46%","47%","48%","49%","50%","51%","52%","53%","54%","55%","56%","57%","58%","59%","60%","61%","62%","63%","64%","65%","66%","67%","68%","69%","70%","71%","72%","73%","74%","75%","76%","77%","78%","79%","80%","81%","82%","83%","84%","85%","86%","87%","88%","89%","90%","91%","92%","93%","94%","95%","96%","97%","98%","99%","100%"]'
                      message: maxFailures must be an integer from 0 to 100000 (without quotes), or a percentage from 1% to 100%
                deadline:
                  description: How long a rollout can go without making progress before it fails. Time spent waiting for a person, a freeze or a window does not count. A duration from 10s to 720h.
                  type: string
                  maxLength: 32
                  x-kubernetes-validations:
                    - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('10s') && duration(self) <= duration('720h')
                      message: deadline must be a duration between 10s and 720h, in a format such as 30s or 1h30m
                windows:
                  description: The time windows during which rollouts can proceed. Rollbacks ignore windows. If omitted, rollouts can proceed at any time.
                  type: array
                  minItems: 1
                  maxItems: 16
                  items:
                    type: object
                    required:
                      - cron
                      - duration
                    properties:
                      cron:
                        description: "When the window opens, in cron format: minute, hour, day of month, month and day of week. For example, 0 2 * * 1-5 is 02:00 from Monday to Friday."
                        type: string
                        minLength: 1
                        maxLength: 128
                        x-kubernetes-validations:
                          - rule: self.matches("^[-0-9A-Za-z*/,#?]+( +[-0-9A-Za-z*/,#?]+){4}$")
                            message: cron must have five fields (minute, hour, day of month, month and day of week), such as 0 2 * * 1-5
                      duration:
                        description: How long the window stays open. A duration from 1m to 168h.
                        type: string
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1m') && duration(self) <= duration('168h')
                            message: duration must be a duration between 1m and 168h, in a format such as 30s or 1h30m
                      timeZone:
                        description: The IANA time zone for cron, such as Europe/Berlin. Daylight saving time is taken into account.
                        type: string
                        default: UTC
                        minLength: 1
                        maxLength: 64
                        x-kubernetes-validations:
                          - rule: self.matches("^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$")
                            message: timeZone must be an IANA time zone name, such as Europe/Berlin
                  x-kubernetes-list-type: atomic
                onFailure:
                  description: What to do when a rollout fails. Rollback returns updated pods to the stable revision. Pause leaves them as they are and waits for your decision.
                  type: string
                  enum:
                    - Rollback
                    - Pause
                onNewRevision:
                  description: How to handle an edit during a rollout. Supersede ends the current rollout and starts a new one. Finish waits for the current rollout to end first.
                  type: string
                  enum:
                    - Supersede
                    - Finish
                mode:
                  description: "Enforce (the default) rolls out edits. Observe does not pin, replace or reload any pods; it only records how each edit affected the pods that started with it, and which wave would have stopped it. Pin works like Enforce, and also replaces, in waves, the pods that have neither a pin nor the sidecar. Leave stops managing the pods: once the sources match the stable revision, the pods are replaced in waves with pods that read the sources directly, and the operator deletes its copies."
                  type: string
                  enum:
                    - Enforce
                    - Observe
                    - Pin
                    - Leave
                releases:
                  description: Which pod template changes roll out in waves. WithConfig (the default) covers templates that come with a source edit, or that change env, command or args but not an image. All covers every template. None leaves template changes to Kubernetes.
                  type: string
                  enum:
                    - WithConfig
                    - All
                    - None
                releaseBudget:
                  description: The target duration of a release, such as 4m30s to fit Helm's five-minute timeout. The bakes of the default waves are shortened to fit; custom waves are not. Time in a fleet's queue does not count. If omitted, there is no limit. A duration from 1m to 24h.
                  type: string
                  maxLength: 32
                  x-kubernetes-validations:
                    - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1m') && duration(self) <= duration('24h')
                      message: releaseBudget must be a duration between 1m and 24h, in a format such as 30s or 1h30m
                urgentEdits:
                  description: With Allow, an edit is urgent if the fleetreload.dev/urgent annotation on its source has a new value. It skips its bakes, and any gate that also fails on the stable revision. An urgent edit of a Secret is never rolled back, and new pods get it at once; if a wave requires approval, both apply only when Allow is set explicitly. With Forbid, the annotation is ignored. Defaults to Allow, or to Forbid if the class is binding.
                  type: string
                  enum:
                    - Allow
                    - Forbid
                renewalApproval:
                  description: Whether an automatically renewed Secret waits for the approvals in waves. With Required (the default), a certificate expires if nobody approves its renewal. With Skip, anyone who can edit a Secret can skip approvals by marking it as renewed.
                  type: string
                  enum:
                    - Required
                    - Skip
                change:
                  description: An identifier for the current content of the sources, such as a checksum or commit. Set it from your templating tool so that Argo CD, Flux and Helm wait for the result of this edit instead of reading the previous result. If a source has the fleetreload.dev/change annotation, they also wait until its value matches.
                  type: string
                  minLength: 1
                  maxLength: 128
                paused:
                  description: Pauses rollouts, so that no new waves start and no more pods receive an edit.
                  type: boolean
                  default: false
                revisionHistoryLimit:
                  description: The number of finished Reloads to keep for each outcome, such as Succeeded or Superseded, along with their ConfigMaps. The same limit applies to requests. Reloads of refused revisions are kept in addition.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 100
              x-kubernetes-validations:
                - rule: "!has(self.handle) || !has(self.handle.verify) || !has(self.handle.verify.http) || !has(self.handle.verify.http.equals) || !has(self.handle.verify.http.equals.source) || self.sources.exists_one(s, (has(s.configMap) && s.configMap.name == self.handle.verify.http.equals.source) || (has(s.secret) && s.secret.name == self.handle.verify.http.equals.source))"
                  message: handle.verify.http.equals.source must match exactly one entry in spec.sources
                - rule: "!has(self.handle) || has(self.handle.restart) || size(self.sources) > 0"
                  message: sources must list at least one ConfigMap or Secret, unless handle is restart or is omitted
                - rule: "!has(self.handle) || has(self.handle.restart) || !self.sources.exists(s, (has(s.configMap) && has(s.configMap.live) && s.configMap.live) || (has(s.secret) && has(s.secret.live) && s.secret.live))"
                  message: a source can only be live if the policy replaces pods (restart); with other handles, the sidecar delivers the files
                - rule: "!has(self.gates) || !has(self.gates.exec) || (has(self.handle) && !has(self.handle.restart))"
                  message: gates.exec requires a handle that reloads, because the sidecar asks for the command
            status:
              description: The observed state of the policy and its rollouts. Populated by the operator.
              type: object
              default:
                observedGeneration: 0
              properties:
                observedGeneration:
                  description: The generation of the spec that this status is based on.
                  type: integer
                  format: int64
                  minimum: 0
                change:
                  description: The spec.change of that generation.
                  type: string
                  minLength: 1
                  maxLength: 128
                conditions:
                  description: The Ready, Reconciling, Stalled and Protected conditions. The first three are for use by kubectl wait, Argo CD, Flux and Helm.
                  type: array
                  maxItems: 8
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
                        description: "The condition type. Ready: every pod is running the current content of its sources and no pods are failing; Unknown if this cannot be determined. Reconciling: a rollout is in progress or paused. Stalled: manual intervention is required. Protected: a bad edit would be stopped; if False, the message describes the gap."
                        type: string
                        enum:
                          - Ready
                          - Reconciling
                          - Stalled
                          - Protected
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
                phase:
                  description: "A summary of the policy's state. Healthy: no rollout is pending, and no pods are known to be failing or to need a restart. Progressing: a rollout is in progress. Paused: the policy is waiting for a person, a restart, a window or another policy, and no pods are failing. Degraded: a rollout has failed, or pods are failing."
                  type: string
                  enum:
                    - Healthy
                    - Progressing
                    - Paused
                    - Degraded
                message:
                  description: A human-readable explanation of the phase.
                  type: string
                  maxLength: 512
                reasons:
                  description: Details of the phase for troubleshooting, most important first. They can change in any version, so use the conditions in scripts.
                  type: array
                  maxItems: 8
                  items:
                    type: object
                    required:
                      - reason
                    properties:
                      reason:
                        description: The detail code, such as AwaitingApproval. For a list, see docs/reference/conditions.md.
                        type: string
                        maxLength: 64
                      revision:
                        description: The revision that the reason refers to.
                        type: string
                        maxLength: 64
                      wave:
                        description: The wave that the reason refers to, starting from 1.
                        type: integer
                        format: int64
                        minimum: 0
                      waves:
                        description: The total number of waves.
                        type: integer
                        format: int64
                        minimum: 0
                      rollout:
                        description: The rollout that the reason refers to.
                        type: integer
                        format: int64
                        minimum: 0
                      names:
                        description: The pods, gates, controllers or budgets that the reason refers to. Limited to four, except for gates.
                        type: array
                        maxItems: 20
                        items:
                          type: string
                          maxLength: 300
                        x-kubernetes-list-type: atomic
                      by:
                        description: The user who caused this state.
                        type: string
                        maxLength: 253
                      at:
                        description: When this state ends.
                        type: string
                        maxLength: 64
                      limit:
                        description: The limit that was reached, as written in the policy.
                        type: string
                        maxLength: 64
                      text:
                        description: Text provided by a user, an app or an API.
                        type: string
                        maxLength: 512
                      clauses:
                        description: The parts of the text, for explanations. They can change in any version.
                        type: array
                        maxItems: 32
                        items:
                          type: object
                          required:
                            - kind
                          properties:
                            kind:
                              description: "Person: begins with a user's name. Gate, Unjudged: a gate's result, or that it has none. Rejection: a gate found a refusal in the log. Split: a gate found the fault on stable, too. Exit: has an exit code. Log: the command that shows the log. Back: the old files are back."
                              type: string
                              enum:
                                - Plain
                                - Person
                                - Gate
                                - Unjudged
                                - Rejection
                                - Split
                                - Exit
                                - Log
                                - Back
                            gate:
                              description: The gate that the clause is about.
                              type: string
                              maxLength: 63
                            semicolons:
                              description: The number of semicolons inside the clause.
                              type: integer
                              format: int64
                              minimum: 1
                        x-kubernetes-list-type: atomic
                  x-kubernetes-list-type: atomic
                stableRevision:
                  description: The most recent revision to have passed all gates.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: stableRevision must be a revision name of 16 hex digits
                candidateRevision:
                  description: The revision that is rolling out. Absent between rollouts.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: candidateRevision must be a revision name of 16 hex digits
                sourceRevision:
                  description: The most recently observed revision of the sources.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: sourceRevision must be a revision name of 16 hex digits
                rollout:
                  description: The number of rollouts so far. The latest is recorded in the Reload <policy>-<rollout>, which is created after this field is updated.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 999999999
                outcome:
                  description: How the last rollout ended. Absent while it is in progress or rolling back.
                  type: string
                  enum:
                    - Succeeded
                    - RolledBack
                    - RollbackFailed
                    - Superseded
                    - Aborted
                wave:
                  description: The current or most recent wave, starting from 1. Absent until a wave has started.
                  type: integer
                  format: int64
                  minimum: 1
                startTime:
                  description: When the rollout began.
                  type: string
                  format: date-time
                bakeStartTime:
                  description: When the last pod in the current wave had applied the revision and was Ready.
                  type: string
                  format: date-time
                waves:
                  description: The waves that the rollout has started, in order.
                  type: array
                  maxItems: 16
                  items:
                    type: object
                    required:
                      - upTo
                      - pods
                      - openTime
                    properties:
                      upTo:
                        description: The size of the wave as specified in the policy at the time, such as 1 or 10%.
                        type: string
                        maxLength: 6
                      pods:
                        description: The number of pods that the wave reached, including earlier waves.
                        type: integer
                        format: int64
                        minimum: 0
                      openTime:
                        description: When the wave opened.
                        type: string
                        format: date-time
                      passTime:
                        description: When its bake ended without a failure.
                        type: string
                        format: date-time
                      gates:
                        description: What the gates measured during the bake, or why they could not evaluate it.
                        type: string
                        maxLength: 180
                      clauses:
                        description: The parts of the text, for explanations. They can change in any version.
                        type: array
                        maxItems: 32
                        items:
                          type: object
                          required:
                            - kind
                          properties:
                            kind:
                              description: "Person: begins with a user's name. Gate, Unjudged: a gate's result, or that it has none. Rejection: a gate found a refusal in the log. Split: a gate found the fault on stable, too. Exit: has an exit code. Log: the command that shows the log. Back: the old files are back."
                              type: string
                              enum:
                                - Plain
                                - Person
                                - Gate
                                - Unjudged
                                - Rejection
                                - Split
                                - Exit
                                - Log
                                - Back
                            gate:
                              description: The gate that the clause is about.
                              type: string
                              maxLength: 63
                            semicolons:
                              description: The number of semicolons inside the clause.
                              type: integer
                              format: int64
                              minimum: 1
                        x-kubernetes-list-type: atomic
                      finding:
                        description: The most serious difference from stable with which the wave passed.
                        type: string
                        enum:
                          - MoreErrors
                          - HigherLatency
                          - NewLogLine
                      shortened:
                        description: Present if the bake ended early.
                        type: object
                        required:
                          - reason
                          - seconds
                        properties:
                          reason:
                            description: Why the bake ended early.
                            type: string
                            enum:
                              - GatesPassed
                              - NothingToRead
                              - NothingToJudge
                              - ReleaseBudget
                          seconds:
                            description: The time saved, which is added to the last bake.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 86400
                      approvedBy:
                        description: Who approved the wave, truncated to 128 characters. Absent if no approval was required.
                        type: string
                        maxLength: 128
                  x-kubernetes-list-type: atomic
                undone:
                  description: The revision that the sources had when a user selected a different revision. It is ignored until the sources change.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: undone must be a revision name of 16 hex digits
                gates:
                  description: The results of the measured gates in this bake. They may be up to 10 seconds old.
                  type: array
                  maxItems: 24
                  items:
                    type: object
                    required:
                      - name
                      - verdict
                      - message
                    properties:
                      name:
                        description: The name of the gate. The Job gate is named job.
                        type: string
                        maxLength: 63
                      verdict:
                        description: "The result. NotJudged: the gate had no data or only observes, and does not block the wave. Wait: the result is not known yet. Unknown: it could not be measured. Pause: it cannot be measured without manual intervention."
                        type: string
                        enum:
                          - Pass
                          - NotJudged
                          - Wait
                          - Fail
                          - Unknown
                          - Pause
                      message:
                        description: What was measured.
                        type: string
                        maxLength: 180
                      rates:
                        description: The error rates in recent intervals, oldest first. Only set for gates that compare errors.
                        type: object
                        required:
                          - unit
                          - canary
                          - stable
                        properties:
                          unit:
                            description: "The unit of the rates: a percentage of requests, or errors per pod per minute."
                            type: string
                            enum:
                              - Percent
                              - PerPodPerMinute
                          canary:
                            description: The error rates of pods on the candidate revision.
                            type: array
                            maxItems: 12
                            items:
                              type: string
                              maxLength: 32
                            x-kubernetes-list-type: atomic
                          stable:
                            description: The error rates of pods on the stable revision.
                            type: array
                            maxItems: 12
                            items:
                              type: string
                              maxLength: 32
                            x-kubernetes-list-type: atomic
                  x-kubernetes-list-type: atomic
                revisions:
                  description: The sources in the stable and candidate revisions.
                  type: array
                  maxItems: 4
                  items:
                    type: object
                    required:
                      - name
                      - sources
                    properties:
                      name:
                        description: The revision's name.
                        type: string
                        maxLength: 16
                        x-kubernetes-validations:
                          - rule: self.matches("^[0-9a-f]{16}$")
                            message: name must be a revision name of 16 hex digits
                      sources:
                        description: The sources in the revision, in the order of spec.sources.
                        type: array
                        maxItems: 64
                        items:
                          type: object
                          required:
                            - kind
                            - name
                          properties:
                            kind:
                              description: The kind of the source.
                              type: string
                              enum:
                                - ConfigMap
                                - Secret
                            name:
                              description: The name of the source.
                              type: string
                              maxLength: 253
                            digest:
                              description: The digest of the content, which is stored in the object <source>-<digest>. For a Secret, this is a keyed hash. Absent if an optional source did not exist.
                              type: string
                              maxLength: 16
                              x-kubernetes-validations:
                                - rule: self.matches("^[0-9a-f]{16}$")
                                  message: digest must be 16 hex digits
                        x-kubernetes-list-type: atomic
                  x-kubernetes-list-type: atomic
                quarantined:
                  description: Revisions that have failed. Each is refused until it is retried, or withdrawn and applied again.
                  type: array
                  maxItems: 20
                  items:
                    type: object
                    required:
                      - revision
                      - failureTime
                      - reason
                      - message
                    properties:
                      revision:
                        description: The revision that failed a gate.
                        type: string
                        maxLength: 16
                        x-kubernetes-validations:
                          - rule: self.matches("^[0-9a-f]{16}$")
                            message: revision must be a revision name of 16 hex digits
                      failureTime:
                        description: When it failed.
                        type: string
                        format: date-time
                      reason:
                        description: The detail code of the failure, such as PodRefused.
                        type: string
                        maxLength: 64
                      message:
                        description: A human-readable explanation of the failure. Messages in older entries are truncated.
                        type: string
                        maxLength: 180
                      clauses:
                        description: The parts of the text, for explanations. They can change in any version.
                        type: array
                        maxItems: 32
                        items:
                          type: object
                          required:
                            - kind
                          properties:
                            kind:
                              description: "Person: begins with a user's name. Gate, Unjudged: a gate's result, or that it has none. Rejection: a gate found a refusal in the log. Split: a gate found the fault on stable, too. Exit: has an exit code. Log: the command that shows the log. Back: the old files are back."
                              type: string
                              enum:
                                - Plain
                                - Person
                                - Gate
                                - Unjudged
                                - Rejection
                                - Split
                                - Exit
                                - Log
                                - Back
                            gate:
                              description: The gate that the clause is about.
                              type: string
                              maxLength: 63
                            semicolons:
                              description: The number of semicolons inside the clause.
                              type: integer
                              format: int64
                              minimum: 1
                        x-kubernetes-list-type: atomic
                      rollout:
                        description: The rollout in which the revision failed. To try it again, create a ReloadRequest that retries this rollout.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 999999999
                      specs:
                        description: A digest of the pod specs that the revision failed with. The revision is retried if the pod spec changes.
                        type: string
                        maxLength: 64
                      handle:
                        description: A digest of the handle, if the sidecars could not tell the app to reload. The revision is retried if the handle changes.
                        type: string
                        maxLength: 64
                      awaitsRecovery:
                        description: Whether the revision is refused without a second attempt if the reloaded pods recover on the stable revision.
                        type: boolean
                      final:
                        description: Whether this was the second attempt, after which there is no automatic retry.
                        type: boolean
                      withdrawn:
                        description: What has been reverted or replaced since the failure. If this is set, the change gets a new canary when it is applied again.
                        type: string
                        enum:
                          - Sources
                          - Template
                  x-kubernetes-list-type: atomic
                pods:
                  description: Pod counts, which can be up to 10 seconds old.
                  type: object
                  required:
                    - total
                    - managed
                    - connected
                    - assigned
                    - applied
                    - confirmed
                    - refused
                    - ready
                  properties:
                    total:
                      description: The number of selected pods that can serve, including detached pods and terminating pods that are still Ready.
                      type: integer
                      format: int64
                      minimum: 0
                    protected:
                      description: The number of pods that are protected from bad edits.
                      type: integer
                      format: int64
                      minimum: 0
                    failing:
                      description: The number of pods that are crashing or are no longer Ready.
                      type: integer
                      format: int64
                      minimum: 0
                    managed:
                      description: The number of pods that take part in rollouts, because they have the sidecar or the policy can replace them. Rollouts never wait for other pods.
                      type: integer
                      format: int64
                      minimum: 0
                    connected:
                      description: The number of pods whose sidecar is connected.
                      type: integer
                      format: int64
                      minimum: 0
                    assigned:
                      description: The number of pods that are assigned the candidate revision, or the stable revision between rollouts.
                      type: integer
                      format: int64
                      minimum: 0
                    applied:
                      description: The number of pods that have the files or the pin of their assigned revision.
                      type: integer
                      format: int64
                      minimum: 0
                    confirmed:
                      description: The number of pods that have confirmed their assigned revision, because their sidecar saw handle.verify or the command of handle.exec pass, or they started with it and became Ready.
                      type: integer
                      format: int64
                      minimum: 0
                    upToDate:
                      description: The number of pods that run the candidate revision, or the stable revision between rollouts. See verdicts.
                      type: integer
                      format: int64
                      minimum: 0
                    lacking:
                      description: The number of pods that are known to lack that revision, or an edit of a Live source.
                      type: integer
                      format: int64
                      minimum: 0
                    told:
                      description: The number of pods whose app was told to reload, and whose sidecar has no confirmation.
                      type: integer
                      format: int64
                      minimum: 0
                    unknown:
                      description: The number of pods that are not known to run that revision, or to lack it.
                      type: integer
                      format: int64
                      minimum: 0
                    refused:
                      description: The number of pods that refused the candidate.
                      type: integer
                      format: int64
                      minimum: 0
                    ready:
                      description: The number of pods whose app containers are all ready.
                      type: integer
                      format: int64
                      minimum: 0
                verdicts:
                  description: Whether the pods run the candidate revision, or the stable revision between rollouts. There is one entry for each reason, the most serious first. Pods that have yet to start, and those of a lost node, have none. During a rollout, the entries can be up to 10 seconds old.
                  type: array
                  maxItems: 32
                  items:
                    type: object
                    required:
                      - state
                      - reason
                      - pods
                      - message
                    properties:
                      state:
                        description: Whether these pods run the edit.
                        type: string
                        enum:
                          - Runs
                          - Lacks
                          - Unknown
                      reason:
                        description: Why, such as Started or Unread. For a list, see docs/reference/conditions.md.
                        type: string
                        maxLength: 64
                      pods:
                        description: The number of these pods.
                        type: integer
                        format: int64
                        minimum: 0
                      names:
                        description: Up to 20 of these pods. Absent if they run the edit, or another revision.
                        type: array
                        maxItems: 20
                        items:
                          type: string
                          maxLength: 253
                        x-kubernetes-list-type: atomic
                      message:
                        description: A human-readable explanation.
                        type: string
                        maxLength: 180
                      next:
                        description: What you can do about it.
                        type: string
                        maxLength: 512
                  x-kubernetes-list-type: atomic
                deliveries:
                  description: How edits to each source reach the pods. Only set if the operator chooses that.
                  type: array
                  maxItems: 64
                  items:
                    type: object
                    required:
                      - kind
                      - name
                      - delivery
                      - reason
                    properties:
                      kind:
                        description: The kind of the source.
                        type: string
                        enum:
                          - ConfigMap
                          - Secret
                      name:
                        description: The name of the source.
                        type: string
                        maxLength: 253
                      delivery:
                        description: Watch, Reload, Restart, NextStart or Live.
                        type: string
                        maxLength: 16
                      reason:
                        description: A code that indicates why this delivery was chosen. For an explanation, run kubectl reload status.
                        type: string
                        maxLength: 32
                  x-kubernetes-list-type: atomic
                observedSources:
                  description: The most recently observed version of each source, in the order of spec.sources.
                  type: array
                  maxItems: 64
                  items:
                    type: object
                    required:
                      - kind
                      - name
                      - resourceVersion
                    properties:
                      kind:
                        description: The kind of the source.
                        type: string
                        enum:
                          - ConfigMap
                          - Secret
                      name:
                        description: The name of the source.
                        type: string
                        maxLength: 253
                      resourceVersion:
                        description: The most recently observed resourceVersion. Use it to check whether the operator has seen an edit.
                        type: string
                        maxLength: 64
                  x-kubernetes-list-type: atomic
                reads:
                  description: The files that the sidecars have seen their apps read.
                  type: object
                  required:
                    - changed
                    - startOnly
                    - unwatched
                  properties:
                    changed:
                      description: Up to 20 files that the last reload changed, or that are still unread.
                      type: array
                      maxItems: 20
                      items:
                        type: object
                        required:
                          - kind
                          - name
                          - key
                          - read
                          - unread
                          - unknown
                        properties:
                          kind:
                            description: The source's kind.
                            type: string
                            enum:
                              - ConfigMap
                              - Secret
                          name:
                            description: The source's name.
                            type: string
                            maxLength: 253
                          key:
                            description: The key of the file.
                            type: string
                            maxLength: 253
                          read:
                            description: The number of pods that have read the new content.
                            type: integer
                            format: int64
                            minimum: 0
                          unread:
                            description: The number of pods that read the file at their start, and have not read the new content.
                            type: integer
                            format: int64
                            minimum: 0
                          unknown:
                            description: The number of other pods that have the new content. Their app may read the file only on request, or a command may have been the reader.
                            type: integer
                            format: int64
                            minimum: 0
                      x-kubernetes-list-type: atomic
                    startOnly:
                      description: Up to 20 files that the app read at its start, and not after a reload.
                      type: array
                      maxItems: 20
                      items:
                        type: object
                        required:
                          - kind
                          - name
                          - key
                        properties:
                          kind:
                            description: The source's kind.
                            type: string
                            enum:
                              - ConfigMap
                              - Secret
                          name:
                            description: The source's name.
                            type: string
                            maxLength: 253
                          key:
                            description: The key of the file.
                            type: string
                            maxLength: 253
                      x-kubernetes-list-type: atomic
                    unwatched:
                      description: The number of pods whose sidecar cannot see reads, because inotify is missing or used up.
                      type: integer
                      format: int64
                      minimum: 0
                failedPods:
                  description: Up to 20 pods that refused or failed.
                  type: array
                  maxItems: 20
                  items:
                    type: object
                    required:
                      - name
                      - message
                    properties:
                      name:
                        description: The pod's name.
                        type: string
                        maxLength: 253
                      message:
                        description: The error that the pod reported or the operator observed.
                        type: string
                        maxLength: 180
                      failing:
                        description: Whether the pod is currently failing, as opposed to having refused a revision.
                        type: boolean
                  x-kubernetes-list-type: atomic
                memory:
                  description: Internal operator state. This is not part of the API and can change in any version.
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
