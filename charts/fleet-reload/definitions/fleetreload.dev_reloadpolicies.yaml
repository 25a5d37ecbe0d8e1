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
          jsonPath: .status.pods.applied
        - name: Pods
          type: integer
          jsonPath: .status.pods.total
        - name: Protected
          type: string
          jsonPath: .status.protected
        - name: Message
          type: string
          jsonPath: .status.message
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: A ReloadPolicy says which sources go to which pods, how their app reloads, in which waves and behind which gates.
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
                  description: "Up to 64 ConfigMaps and Secrets. One revision spans all of them: cert and config arrive together or not at all. Left out, with restart: those that the pods refer to."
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
                            description: The ConfigMap's name. It also matches this name with a hash of kustomize.
                            type: string
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                message: "name must be an object's name: lower case letters, digits, - and ."
                          keys:
                            description: The keys that belong to the revision, such as [tls.crt, tls.key]. Without it, all of them.
                            type: array
                            minItems: 1
                            maxItems: 64
                            items:
                              type: string
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                  message: "an entry of keys must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            x-kubernetes-list-type: set
                          optional:
                            description: Whether the source may be absent. An absent source has no files; one that is required and absent pauses the policy.
                            type: boolean
                            default: false
                          live:
                            description: "With restart: the app reads the source again by itself. It is never pinned, and no pod is replaced for it."
                            type: boolean
                          together:
                            description: All pods need the same content, such as a token by which they know each other. An edit of this source has no waves.
                            type: boolean
                      secret:
                        description: A Secret to watch. Its bytes never appear in a status, log, event or metric.
                        type: object
                        required:
                          - name
                        properties:
                          name:
                            description: The Secret's name. It also matches this name with a hash of kustomize.
                            type: string
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                message: "name must be an object's name: lower case letters, digits, - and ."
                          keys:
                            description: The keys that belong to the revision, such as [tls.crt, tls.key]. Without it, all of them.
                            type: array
                            minItems: 1
                            maxItems: 64
                            items:
                              type: string
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                  message: "an entry of keys must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                            x-kubernetes-list-type: set
                          optional:
                            description: Whether the source may be absent. An absent source has no files; one that is required and absent pauses the policy.
                            type: boolean
                            default: false
                          live:
                            description: "With restart: the app reads the source again by itself. It is never pinned, and no pod is replaced for it."
                            type: boolean
                          together:
                            description: All pods need the same content, such as a token by which they know each other. An edit of this source has no waves.
                            type: boolean
                    x-kubernetes-validations:
                      - rule: has(self.configMap) != has(self.secret)
                        message: "sources: an entry is exactly one of configMap, secret"
                  x-kubernetes-validations:
                    - rule: self.filter(s, has(s.configMap)).all(a, self.exists_one(b, has(b.configMap) && a.configMap.name == b.configMap.name))
                      message: "sources: a configMap is named twice; put its keys into one entry"
                    - rule: self.filter(s, has(s.secret)).all(a, self.exists_one(b, has(b.secret) && a.secret.name == b.secret.name))
                      message: "sources: a secret is named twice; put its keys into one entry"
                targets:
                  description: The pods that get the config.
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
                          description: The kind of the workload.
                          type: string
                          enum:
                            - Deployment
                            - StatefulSet
                            - DaemonSet
                        name:
                          description: The name of the workload.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                              message: "name must be an object's name: lower case letters, digits, - and ."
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
                                message: "matchLabels: a label's value has letters, digits, -, _ and . only"
                          x-kubernetes-validations:
                            - rule: self.all(key, key.size() <= 317 && key.matches("^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$"))
                              message: "matchLabels: a key must be a label's key such as app or example.com/app"
                        matchExpressions:
                          description: Conditions on labels that a pod must meet, besides matchLabels.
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
                                    message: key must be a label's key such as app or example.com/app
                              operator:
                                description: How the label is compared with values.
                                type: string
                                enum:
                                  - In
                                  - NotIn
                                  - Exists
                                  - DoesNotExist
                              values:
                                description: For In and NotIn at least one; for Exists and DoesNotExist none.
                                type: array
                                maxItems: 64
                                items:
                                  type: string
                                  maxLength: 63
                                  x-kubernetes-validations:
                                    - rule: self.matches("^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$")
                                      message: "values: a label's value has letters, digits, -, _ and . only"
                                x-kubernetes-list-type: set
                            x-kubernetes-validations:
                              - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                                message: "values: In and NotIn need at least one, Exists and DoesNotExist none"
                      x-kubernetes-validations:
                        - rule: (has(self.matchLabels) && size(self.matchLabels) > 0) || (has(self.matchExpressions) && size(self.matchExpressions) > 0)
                          message: "selector must not be empty: name the labels of the pods"
                  x-kubernetes-validations:
                    - rule: has(self.workload) != has(self.selector)
                      message: targets must have exactly one of workload and selector
                className:
                  description: "The ReloadClass that gives this policy its waves, gates and limits. The policy's own fields win. Left out: no class."
                  type: string
                  minLength: 1
                  maxLength: 253
                handle:
                  description: "How the app of a pod gets another revision: exactly one of restart, signal, http, fileWatch, model. Left out: restart."
                  type: object
                  properties:
                    restart:
                      description: "The app reads its config only as it starts, from files or variables: pods are replaced in waves. Needs no sidecar."
                      type: object
                      properties:
                        timeout:
                          description: From the start of a new pod's first container until it must be Ready. A duration from 1s to 1h.
                          type: string
                          default: 5m
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('1h')
                              message: timeout must be a duration such as 30s or 1h30m, from 1s to 1h
                    signal:
                      description: "The app reloads on a signal. The pod needs shareProcessNamespace: true."
                      type: object
                      required:
                        - process
                      properties:
                        signal:
                          description: The signal that the app reloads on.
                          type: string
                          enum:
                            - SIGHUP
                            - SIGUSR1
                            - SIGUSR2
                            - SIGWINCH
                          default: SIGHUP
                        container:
                          description: The container that the process runs in, such as nginx. Without it, the process is found by its name alone.
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
                              message: "container must be a container's name: lower case letters, digits and -"
                        process:
                          description: "The name of the process, such as nginx: the oldest one of that name whose parent has another name. At most 15 bytes, as the kernel keeps it in /proc/PID/comm."
                          type: string
                          minLength: 1
                          maxLength: 15
                    http:
                      description: The app reloads on an HTTP request, sent on the pod's own loopback. Any answer that is not as expected is a refusal.
                      type: object
                      required:
                        - port
                        - path
                      properties:
                        port:
                          description: The app's port, on the pod's own loopback.
                          type: integer
                          minimum: 1
                          maximum: 65535
                        path:
                          description: The path of the request, with its query if there is one, such as /-/reload.
                          type: string
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches("^/[\\x21-\\x7e]*$")
                              message: path must begin with / and have no spaces, such as /-/reload
                        method:
                          description: The method of the request.
                          type: string
                          enum:
                            - POST
                            - PUT
                            - GET
                          default: POST
                        headers:
                          description: Headers of the request.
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
                                    message: name must be a header's name such as X-Reload
                              value:
                                description: "The header's value. Not for secrets: everybody who reads the policy reads it."
                                type: string
                                maxLength: 1024
                                x-kubernetes-validations:
                                  - rule: self.matches("^[\\x20-\\x7e]*$")
                                    message: "value must be a header's value: printable ASCII on one line"
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                        body:
                          description: The file to send as the body, for an admin API that takes the config itself. Set Content-Type in headers.
                          type: object
                          required:
                            - key
                          properties:
                            key:
                              description: A key of a source, such as kong.json. Its value must be text, and a volume of the pod must have it.
                              type: string
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                  message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                        scheme:
                          description: "HTTPS: encrypted. The certificate is checked where ca is set, and else not, as by a kubelet probe."
                          type: string
                          enum:
                            - HTTP
                            - HTTPS
                          default: HTTP
                        ca:
                          description: "The CA certificates, in PEM, that sign the certificate of the app. The name in its certificate is not checked: the app is asked by its address."
                          type: object
                          properties:
                            configMap:
                              description: A ConfigMap of the policy's namespace.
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
                              description: A Secret of the policy's namespace.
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
                        auth:
                          description: The login to send. Only the sidecar gets it. With a login, messages show only the status of a response, and not its body.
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
                              description: "A Secret of the policy's namespace: with the keys username and password for Basic, and token for Bearer."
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
                        expect:
                          description: What a good answer looks like. Without it any 2xx is one.
                          type: object
                          properties:
                            status:
                              description: The statuses of a good answer, such as [200, 204]. Without it every 2xx.
                              type: array
                              minItems: 1
                              maxItems: 16
                              items:
                                type: integer
                                minimum: 200
                                maximum: 599
                              x-kubernetes-list-type: set
                            jsonPath:
                              description: Where in the JSON answer the value is, such as $.status. Without it the whole body is the value, trimmed.
                              type: string
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                  message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                            matches:
                              description: What the value must match, anywhere in it, such as ^(ok|warm)$. RE2.
                              type: string
                              minLength: 1
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: "''.matches(self) in [true, false]"
                                  message: matches must be a regular expression in RE2's syntax, without look-around and back references
                      x-kubernetes-validations:
                        - rule: "!has(self.ca) || self.scheme == 'HTTPS'"
                          message: "ca goes with scheme: HTTPS only"
                        - rule: "!has(self.body) || self.method != 'GET'"
                          message: handle.http.body needs the method POST or PUT
                    fileWatch:
                      description: The app watches its files itself, so it gets no signal or request. verify.http checks whether it runs them. Without verify.http, readiness and the gates decide.
                      type: object
                    model:
                      description: "A model server: it loads the new version beside the old one, proves it, and swaps. The old version serves until then."
                      type: object
                      required:
                        - server
                        - port
                      properties:
                        server:
                          description: "What the server speaks. Triton: clients ask for the model by its name, and the version behind it changes. V2, for MLServer and other servers with the repository API, and vLLM, for its LoRA adapters: clients ask for NAME-VERSION. TensorFlow: clients ask for the label stable. RayServe: its deployment changes itself. HTTP: the requests in steps."
                          type: string
                          enum:
                            - Triton
                            - V2
                            - vLLM
                            - TensorFlow
                            - RayServe
                            - HTTP
                        port:
                          description: The app's port, on the pod's own loopback.
                          type: integer
                          minimum: 1
                          maximum: 65535
                        grpcPort:
                          description: TensorFlow Serving's gRPC port, to which the sidecar sends its config.
                          type: integer
                          default: 8500
                          minimum: 1
                          maximum: 65535
                        steps:
                          description: "For the server HTTP: a request for each step. {{name}}, {{version}} and {{uri}} stand for what the key says."
                          type: object
                          required:
                            - ready
                            - load
                          properties:
                            ready:
                              description: "Whether a version is loaded: 2xx says so, and any other answer that it is not."
                              type: object
                              required:
                                - path
                              properties:
                                method:
                                  description: The method of the request.
                                  type: string
                                  enum:
                                    - GET
                                    - POST
                                    - PUT
                                    - DELETE
                                  default: GET
                                path:
                                  description: The path of the request, with its query if there is one, such as /models/{{name}}/{{version}}.
                                  type: string
                                  maxLength: 1024
                                  x-kubernetes-validations:
                                    - rule: self.matches("^/[\\x21-\\x7e]*$")
                                      message: path must begin with / and have no spaces, such as /models/{{name}}/{{version}}
                                body:
                                  description: 'JSON, such as {"name": "{{name}}", "from": "{{uri}}"}.'
                                  type: string
                                  maxLength: 4096
                            load:
                              description: Loads a version beside the others. The sidecar then waits until the request ready answers 2xx.
                              type: object
                              required:
                                - path
                              properties:
                                method:
                                  description: The method of the request.
                                  type: string
                                  enum:
                                    - GET
                                    - POST
                                    - PUT
                                    - DELETE
                                  default: POST
                                path:
                                  description: The path of the request, with its query if there is one, such as /models/{{name}}/{{version}}.
                                  type: string
                                  maxLength: 1024
                                  x-kubernetes-validations:
                                    - rule: self.matches("^/[\\x21-\\x7e]*$")
                                      message: path must begin with / and have no spaces, such as /models/{{name}}/{{version}}
                                body:
                                  description: 'JSON, such as {"name": "{{name}}", "from": "{{uri}}"}.'
                                  type: string
                                  maxLength: 4096
                            swap:
                              description: "Makes the new version answer clients. Left out: clients ask for a version."
                              type: object
                              required:
                                - path
                              properties:
                                method:
                                  description: The method of the request.
                                  type: string
                                  enum:
                                    - GET
                                    - POST
                                    - PUT
                                    - DELETE
                                  default: POST
                                path:
                                  description: The path of the request, with its query if there is one, such as /models/{{name}}/{{version}}.
                                  type: string
                                  maxLength: 1024
                                  x-kubernetes-validations:
                                    - rule: self.matches("^/[\\x21-\\x7e]*$")
                                      message: path must begin with / and have no spaces, such as /models/{{name}}/{{version}}
                                body:
                                  description: 'JSON, such as {"name": "{{name}}", "from": "{{uri}}"}.'
                                  type: string
                                  maxLength: 4096
                            unload:
                              description: Ends a version that nobody asks for any more.
                              type: object
                              required:
                                - path
                              properties:
                                method:
                                  description: The method of the request.
                                  type: string
                                  enum:
                                    - GET
                                    - POST
                                    - PUT
                                    - DELETE
                                  default: POST
                                path:
                                  description: The path of the request, with its query if there is one, such as /models/{{name}}/{{version}}.
                                  type: string
                                  maxLength: 1024
                                  x-kubernetes-validations:
                                    - rule: self.matches("^/[\\x21-\\x7e]*$")
                                      message: path must begin with / and have no spaces, such as /models/{{name}}/{{version}}
                                body:
                                  description: 'JSON, such as {"name": "{{name}}", "from": "{{uri}}"}.'
                                  type: string
                                  maxLength: 4096
                            infer:
                              description: Where samples go, as its body.
                              type: object
                              required:
                                - path
                              properties:
                                method:
                                  description: The method of the request.
                                  type: string
                                  enum:
                                    - GET
                                    - POST
                                    - PUT
                                    - DELETE
                                  default: POST
                                path:
                                  description: The path of the request, with its query if there is one, such as /models/{{name}}/{{version}}.
                                  type: string
                                  maxLength: 1024
                                  x-kubernetes-validations:
                                    - rule: self.matches("^/[\\x21-\\x7e]*$")
                                      message: path must begin with / and have no spaces, such as /models/{{name}}/{{version}}
                                body:
                                  description: 'JSON, such as {"name": "{{name}}", "from": "{{uri}}"}.'
                                  type: string
                                  maxLength: 4096
                        key:
                          description: 'The key that names the model, such as {"name": "fraud", "version": "2"}.'
                          type: string
                          default: model.json
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                              message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                        samples:
                          description: "Requests, as clients send them: each new version has to answer them before it serves. They warm it up, too."
                          type: array
                          maxItems: 8
                          items:
                            type: string
                            minLength: 1
                            maxLength: 16384
                        tolerance:
                          description: "The old version is asked the samples, too, and a number in the answers may differ by so much; all else must be equal. Left out: answers are not compared."
                          type: number
                          minimum: 0
                        drain:
                          description: "For how long the old version stays loaded after the swap: requests end, and going back needs no load. A duration from 1s to 1h."
                          type: string
                          default: 30s
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('1h')
                              message: drain must be a duration such as 30s or 1h30m, from 1s to 1h
                        fetch:
                          description: "Lets the sidecar fetch the files that the key names, over HTTPS. Left out: the server has them."
                          type: object
                          required:
                            - volume
                            - hosts
                          properties:
                            volume:
                              description: A volume of the pod where the server finds its models, such as an emptyDir. Each version gets a folder NAME-VERSION there.
                              type: string
                              minLength: 1
                              maxLength: 63
                            hosts:
                              description: Hosts from which files may come, also by a redirect, such as models.example.com.
                              type: array
                              minItems: 1
                              maxItems: 16
                              items:
                                type: string
                                minLength: 1
                                maxLength: 253
                                x-kubernetes-validations:
                                  - rule: self.matches("^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$")
                                    message: an entry of hosts must be the name of a host, such as models.example.com
                              x-kubernetes-list-type: set
                            most:
                              description: The most bytes that the files of one version may have together.
                              type: string
                              default: 10Gi
                              maxLength: 8
                              x-kubernetes-validations:
                                - rule: self.matches("^[1-9][0-9]{0,4}(Mi|Gi)$")
                                  message: most must be a size such as 500Mi or 20Gi
                            ca:
                              description: "The CA certificates, in PEM, for the hosts. Left out: those that browsers trust."
                              type: object
                              properties:
                                configMap:
                                  description: A ConfigMap of the policy's namespace.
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
                                  description: A Secret of the policy's namespace.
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
                            auth:
                              description: The login to send to the host of a file. It goes to no other one.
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
                                  description: "A Secret of the policy's namespace: with the keys username and password for Basic, and token for Bearer."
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
                            bucket:
                              description: "For files in a private bucket of S3 or a compatible server: the key with which the sidecar signs each request."
                              type: object
                              required:
                                - secret
                              properties:
                                region:
                                  description: "The region, such as eu-central-1. For Google Cloud Storage: auto."
                                  type: string
                                  default: auto
                                  minLength: 1
                                  maxLength: 64
                                secret:
                                  description: A Secret of the policy's namespace, with the keys accessKeyId and secretAccessKey.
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
                        unloadFirst:
                          description: Unloads the old version before the new one is loaded, where memory is too small for both. Requests fail meanwhile.
                          type: boolean
                          default: false
                      x-kubernetes-validations:
                        - rule: has(self.steps) == (self.server == 'HTTP')
                          message: "handle.model.steps goes with server: HTTP, which needs it"
                        - rule: "!has(self.samples) || (self.server != 'RayServe' && (!has(self.steps) || has(self.steps.infer)))"
                          message: handle.model.samples goes not with RayServe, and with HTTP only where steps.infer says where they go
                    verify:
                      description: How the app proves that it runs the revision. Without it an ack says Delivered, never Confirmed.
                      type: object
                      properties:
                        workers:
                          description: A master with workers, such as nginx or haproxy, shows new workers after the signal. Only with handle.signal.
                          type: string
                          enum:
                            - Renewed
                        http:
                          description: The app says over HTTP what it runs. Asked until it is equal or the timeout is over.
                          type: object
                          required:
                            - port
                            - path
                          properties:
                            port:
                              description: The app's port, on the pod's own loopback.
                              type: integer
                              minimum: 1
                              maximum: 65535
                            path:
                              description: The path of the request, with its query if there is one, such as /version.
                              type: string
                              maxLength: 1024
                              x-kubernetes-validations:
                                - rule: self.matches("^/[\\x21-\\x7e]*$")
                                  message: path must begin with / and have no spaces, such as /version
                            jsonPath:
                              description: Where in the JSON answer the value is, such as $.version. Without it the whole body is compared, trimmed.
                              type: string
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                  message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                            equals:
                              description: "What the answer must equal: the content of a file of the revision, or its name. Only with handle.http, whose call ends when the reload is done, expect alone is enough."
                              type: object
                              properties:
                                source:
                                  description: The name of one of spec.sources. Together with key.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                                      message: "source must be an object's name: lower case letters, digits, - and ."
                                key:
                                  description: "A key of that source: the answer must equal the content of that file, both trimmed. Together with source."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\.?[-_a-zA-Z0-9][-._a-zA-Z0-9]*$")
                                      message: "key must be a key of a ConfigMap or Secret: letters, digits, -, _ and ., not .. in front"
                                revision:
                                  description: The answer must equal the revision's name, as the app finds it in the file ..revision beside the data.
                                  type: string
                                  enum:
                                    - Name
                              x-kubernetes-validations:
                                - rule: "has(self.revision) ? !has(self.source) && !has(self.key) : has(self.source) && has(self.key)"
                                  message: equals must be either source with key, or revision
                            scheme:
                              description: "HTTPS: encrypted. The certificate is checked where ca is set, and else not, as by a kubelet probe."
                              type: string
                              enum:
                                - HTTP
                                - HTTPS
                              default: HTTP
                            ca:
                              description: "The CA certificates, in PEM, that sign the certificate of the app. The name in its certificate is not checked: the app is asked by its address."
                              type: object
                              properties:
                                configMap:
                                  description: A ConfigMap of the policy's namespace.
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
                                  description: A Secret of the policy's namespace.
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
                            auth:
                              description: The login to send. Only the sidecar gets it. With a login, messages show only the status of a response, and not its body.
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
                                  description: "A Secret of the policy's namespace: with the keys username and password for Basic, and token for Bearer."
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
                            expect:
                              description: What a good answer looks like. Without it any 2xx is one.
                              type: object
                              properties:
                                status:
                                  description: The statuses of a good answer, such as [200, 204]. Without it every 2xx.
                                  type: array
                                  minItems: 1
                                  maxItems: 16
                                  items:
                                    type: integer
                                    minimum: 200
                                    maximum: 599
                                  x-kubernetes-list-type: set
                                jsonPath:
                                  description: Where in the JSON answer the value is, such as $.status. Without it the whole body is the value, trimmed.
                                  type: string
                                  maxLength: 256
                                  x-kubernetes-validations:
                                    - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                      message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                                matches:
                                  description: What the value must match, anywhere in it, such as ^(ok|warm)$. RE2.
                                  type: string
                                  minLength: 1
                                  maxLength: 256
                                  x-kubernetes-validations:
                                    - rule: "''.matches(self) in [true, false]"
                                      message: matches must be a regular expression in RE2's syntax, without look-around and back references
                          x-kubernetes-validations:
                            - rule: "!has(self.ca) || self.scheme == 'HTTPS'"
                              message: "ca goes with scheme: HTTPS only"
                            - rule: has(self.equals) || has(self.expect)
                              message: verify.http needs equals or expect
                      x-kubernetes-validations:
                        - rule: has(self.workers) != has(self.http)
                          message: verify must be exactly one of workers, http
                    timeout:
                      description: How long one try in one pod may take, with the reload and verify. A duration from 1s to 10m.
                      type: string
                      default: 20s
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('10m')
                          message: timeout must be a duration such as 30s or 1h30m, from 1s to 10m
                    retries:
                      description: How often a pod tries again after a failed try.
                      type: integer
                      default: 1
                      minimum: 0
                      maximum: 10
                    restartOn:
                      description: What the app reads only when it starts. An edit of these parts replaces pods. Any other edit reloads them.
                      type: object
                      properties:
                        keys:
                          description: Keys of the sources, such as listen.conf. A * stands for any characters, such as in listen.*.
                          type: array
                          minItems: 1
                          maxItems: 64
                          items:
                            type: string
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches("^[-._a-zA-Z0-9]*[*]?[-._a-zA-Z0-9]*$")
                                message: an entry of restartOn.keys must be a key of a source, such as listen.conf, with one * at most, such as listen.*
                          x-kubernetes-list-type: set
                        sources:
                          description: "Whole sources, such as ConfigMap/web. The sidecar leaves their volumes alone. Needs variables: true."
                          type: array
                          minItems: 1
                          maxItems: 64
                          items:
                            type: string
                            maxLength: 263
                          x-kubernetes-list-type: set
                        variables:
                          description: The keys from which the pods take variables, too. Without it, pods that do so get no sidecar.
                          type: boolean
                          default: false
                        timeout:
                          description: From the start of a new pod's first container until it must be Ready. A duration from 1s to 1h.
                          type: string
                          default: 5m
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('1h')
                              message: timeout must be a duration such as 30s or 1h30m, from 1s to 1h
                      x-kubernetes-validations:
                        - rule: has(self.keys) || self.variables
                          message: "restartOn must have keys, or variables: true"
                        - rule: "!has(self.sources) || self.variables"
                          message: "restartOn.sources needs variables: true"
                  x-kubernetes-validations:
                    - rule: "[has(self.restart), has(self.signal), has(self.http), has(self.fileWatch), has(self.model)].filter(given, given).size() == 1"
                      message: handle must be exactly one of restart, signal, http, fileWatch, model
                    - rule: "!has(self.verify) || !has(self.verify.workers) || has(self.signal)"
                      message: handle.verify.workers goes with handle.signal only; with another handle use verify.http
                    - rule: "!has(self.verify) || !has(self.verify.http) || has(self.verify.http.equals) || has(self.http)"
                      message: "handle.verify.http without equals goes with handle.http only: after a signal, an old answer would be taken for a new one"
                    - rule: "!has(self.restartOn) || !has(self.restart)"
                      message: "handle.restartOn goes beside a handle that reloads: with handle.restart every edit replaces pods"
                preflight:
                  description: Checks of an edit before the first wave. They compare it with what is stable. An edit that fails reaches no pod.
                  type: object
                  properties:
                    jsonSchema:
                      description: What keys must look like. The error names the path that does not match.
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
                            description: JSON where the name ends in .json, else YAML.
                            type: string
                            minLength: 1
                            maxLength: 253
                          schema:
                            description: A JSON Schema, of draft 2020-12 where its $schema names no other one. It must hold all that it refers to.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                    command:
                      description: The app's own checker, or a trial start, in a separate pod. Needs the chart's value jobGate, since the operator makes a Job for it.
                      type: object
                      properties:
                        container:
                          description: "The container whose image, user, files and variables the check uses. Left out: the first container that reads a source."
                          type: string
                          maxLength: 63
                        command:
                          description: The app's own checker, such as [nginx, -t]. It must end with 0. It runs in no shell.
                          type: array
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            maxLength: 1024
                        staysUp:
                          description: "In place of command: the app itself is started, and must run for this time. A duration from 1s to 10m."
                          type: string
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('10m')
                              message: staysUp must be a duration such as 30s or 1h30m, from 1s to 10m
                        timeout:
                          description: How long the check may take, with the pull of its image. A duration from 1s to 1h.
                          type: string
                          default: 2m
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('1h')
                              message: timeout must be a duration such as 30s or 1h30m, from 1s to 1h
                      x-kubernetes-validations:
                        - rule: has(self.command) != has(self.staysUp)
                          message: preflight.command must have exactly one of command and staysUp
                    maxGrowth:
                      description: How much larger than in stable a key may be. With 50%, a key of 100 KB may grow to 150 KB. A key of up to 16 KiB may have any size.
                      type: string
                      maxLength: 6
                      x-kubernetes-validations:
                        - rule: self.matches("^[1-9][0-9]{0,4}%$")
                          message: maxGrowth must be a percent such as 50%, from 1% to 99999%
                    maxShrink:
                      description: How much smaller than in stable a source may be, all of its keys together. With 50%, a source of 100 KB must keep 50 KB. With 100% there is no limit. A source of up to 1 KiB has no limit either.
                      type: string
                      maxLength: 4
                      x-kubernetes-validations:
                        - rule: self.matches("^([1-9][0-9]?|100)%$")
                          message: maxShrink must be a percent such as 50%, from 1% to 100%
                    allow:
                      description: "What an edit may also do. Empty: make a key empty that has a value in stable, or remove all keys of a source that has several."
                      type: array
                      maxItems: 1
                      items:
                        type: string
                        enum:
                          - Empty
                      x-kubernetes-list-type: set
                trigger:
                  description: How long a rollout waits after an edit, so that several edits become one rollout.
                  type: object
                  properties:
                    quiet:
                      description: The rollout begins when there was no other edit for this time. A duration from 0s to 10m. Without it 0s where the policy has one source, and 2s where it has more.
                      type: string
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('0s') && duration(self) <= duration('10m')
                          message: quiet must be a duration such as 30s or 1h30m, from 0s to 10m
                    maxWait:
                      description: The rollout begins this long after the first edit at the latest, even if more edits come. A duration from 0s to 1h.
                      type: string
                      default: 30s
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('0s') && duration(self) <= duration('1h')
                          message: maxWait must be a duration such as 30s or 1h30m, from 0s to 1h
                    minInterval:
                      description: The least time between the starts of two rollouts. A duration from 0s to 24h.
                      type: string
                      default: 0s
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('0s') && duration(self) <= duration('24h')
                          message: minInterval must be a duration such as 30s or 1h30m, from 0s to 24h
                    renewalInterval:
                      description: Pods are replaced for what machines renew at most once in this time. A duration from 0s to 24h.
                      type: string
                      default: 10m
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('0s') && duration(self) <= duration('24h')
                          message: renewalInterval must be a duration such as 30s or 1h30m, from 0s to 24h
                  x-kubernetes-validations:
                    - rule: '!has(self.quiet) || !self.quiet.matches("^([0-9]{1,5}(h|m|s|ms))+$") || !self.maxWait.matches("^([0-9]{1,5}(h|m|s|ms))+$") || duration(self.quiet) <= duration(self.maxWait)'
                      message: trigger.quiet must not be longer than trigger.maxWait
                waves:
                  description: How many pods have the edit in each wave. The next wave opens when the bake of the wave before is over and its gates passed. A wave with no more pods than the wave before has no bake of its own.
                  type: array
                  minItems: 1
                  maxItems: 16
                  items:
                    type: object
                    required:
                      - upTo
                    properties:
                      upTo:
                        description: "How far the rollout reaches with this wave, counting the waves before it: a count of pods such as 1, or a share of all pods such as 10%, rounded up."
                        maxLength: 32
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                          - rule: 'type(self) == int ? self >= 1 && self <= 100000 : self in ["1%","2%","3%","4%","5%","6%","7%","8%","9%","10%","11%","12%","13%","14%","15%","16%","17%","18%","19%","20%","21%","22%","23%","24%","25%","26%","27%","28%","29%","30%","31%","32%","33%","34%","35%","36%","37%","38%","39%","40%","41%","42%","43%","44%","45%","46%","47%","48%","49%","50%","51%","52%","53%","54%","55%","56%","57%","58%","59%","60%","61%","62%","63%","64%","65%","66%","67%","68%","69%","70%","71%","72%","73%","74%","75%","76%","77%","78%","79%","80%","81%","82%","83%","84%","85%","86%","87%","88%","89%","90%","91%","92%","93%","94%","95%","96%","97%","98%","99%","100%"]'
                            message: upTo must be a count from 1 to 100000, such as 1 (no quotes), or a percent from 1% to 100%
                      bake:
                        description: For how long the gates must hold after the wave's last pod applied. A duration from 0s to 24h.
                        type: string
                        default: 30s
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('0s') && duration(self) <= duration('24h')
                            message: bake must be a duration such as 30s or 1h30m, from 0s to 24h
                      approval:
                        description: "Required: the wave opens only when a person has approved it on the Reload, by spec.approve. Also the first wave."
                        type: string
                        enum:
                          - Required
                      spread:
                        description: "A label of nodes, such as topology.kubernetes.io/zone: the wave takes pods of its values in turn."
                        type: string
                        maxLength: 317
                        x-kubernetes-validations:
                          - rule: self.matches("^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$")
                            message: spread must be a label's key such as topology.kubernetes.io/zone
                  x-kubernetes-validations:
                    - rule: "[self.map(w, type(w.upTo) == int, int(w.upTo))].all(counts, counts.isSorted() && counts.all(a, counts.exists_one(b, a == b)))"
                      message: "waves: upTo must rise from wave to wave (counts)"
                    - rule: '[["1%","2%","3%","4%","5%","6%","7%","8%","9%","10%","11%","12%","13%","14%","15%","16%","17%","18%","19%","20%","21%","22%","23%","24%","25%","26%","27%","28%","29%","30%","31%","32%","33%","34%","35%","36%","37%","38%","39%","40%","41%","42%","43%","44%","45%","46%","47%","48%","49%","50%","51%","52%","53%","54%","55%","56%","57%","58%","59%","60%","61%","62%","63%","64%","65%","66%","67%","68%","69%","70%","71%","72%","73%","74%","75%","76%","77%","78%","79%","80%","81%","82%","83%","84%","85%","86%","87%","88%","89%","90%","91%","92%","93%","94%","95%","96%","97%","98%","99%","100%"]].all(percents, self.map(w, w.upTo in percents, w.upTo) == percents.filter(p, self.exists(w, w.upTo == p)))'
                      message: "waves: upTo must rise from wave to wave (percents)"
                    - rule: self.size() == 0 || self[self.size() - 1].upTo == '100%'
                      message: "waves: the last one must reach 100%"
                gates:
                  description: What is checked during each bake, before the next wave opens.
                  type: object
                  properties:
                    readiness:
                      description: Every pod with the edit must stay Ready during the bake. Always on.
                      type: object
                      properties:
                        restarts:
                          description: How often a pod's app containers, taken together, may start again between its ack and the end of the bake.
                          type: integer
                          default: 0
                          minimum: 0
                          maximum: 100
                    http:
                      description: "Asked of every pod on the candidate while the wave bakes: the answer must be as expected."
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
                                message: name must be lower case letters, digits and -, such as errors
                              - rule: "!(self in ['job', 'readiness', 'refusal'])"
                                message: "name: job, readiness and refusal are the names of other gates"
                          port:
                            description: The app's port, on the pod's own address.
                            type: integer
                            minimum: 1
                            maximum: 65535
                          path:
                            description: The path of the request, with its query if there is one, such as /health/config.
                            type: string
                            maxLength: 1024
                            x-kubernetes-validations:
                              - rule: self.matches("^/[\\x21-\\x7e]*$")
                                message: path must begin with / and have no spaces, such as /health/config
                          scheme:
                            description: "HTTPS: encrypted. The certificate is checked where ca is set, and else not, as by a kubelet probe."
                            type: string
                            enum:
                              - HTTP
                              - HTTPS
                            default: HTTP
                          ca:
                            description: "The CA certificates, in PEM, that sign the certificate of the app. The name in its certificate is not checked: the app is asked by its address."
                            type: object
                            properties:
                              configMap:
                                description: A ConfigMap of the policy's namespace.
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
                                description: A Secret of the policy's namespace.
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
                          auth:
                            description: The login to send. Only the sidecar gets it. With a login, messages show only the status of a response, and not its body.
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
                                description: "A Secret of the policy's namespace: with the keys username and password for Basic, and token for Bearer."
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
                          expect:
                            description: What a good answer looks like. Without it any 2xx is one.
                            type: object
                            properties:
                              status:
                                description: The statuses of a good answer, such as [200, 204]. Without it every 2xx.
                                type: array
                                minItems: 1
                                maxItems: 16
                                items:
                                  type: integer
                                  minimum: 200
                                  maximum: 599
                                x-kubernetes-list-type: set
                              jsonPath:
                                description: Where in the JSON answer the value is, such as $.status. Without it the whole body is the value, trimmed.
                                type: string
                                maxLength: 256
                                x-kubernetes-validations:
                                  - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                    message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                              matches:
                                description: What the value must match, anywhere in it, such as ^(ok|warm)$. RE2.
                                type: string
                                minLength: 1
                                maxLength: 256
                                x-kubernetes-validations:
                                  - rule: "''.matches(self) in [true, false]"
                                    message: matches must be a regular expression in RE2's syntax, without look-around and back references
                          interval:
                            description: How often the pods are asked. A duration from 1s to 10m.
                            type: string
                            default: 10s
                            maxLength: 32
                            x-kubernetes-validations:
                              - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('10m')
                                message: interval must be a duration such as 30s or 1h30m, from 1s to 10m
                          failures:
                            description: After this number of rounds in a row with a wrong answer, the rollout fails.
                            type: integer
                            default: 3
                            minimum: 1
                            maximum: 10
                        x-kubernetes-validations:
                          - rule: "!has(self.ca) || self.scheme == 'HTTPS'"
                            message: "ca goes with scheme: HTTPS only"
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    metrics:
                      description: Asked of Prometheus, or of any URL that answers JSON, while the wave bakes.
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
                                message: name must be lower case letters, digits and -, such as errors
                              - rule: "!(self in ['job', 'readiness', 'refusal'])"
                                message: "name: job, readiness and refusal are the names of other gates"
                          prometheus:
                            description: What to ask Prometheus.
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
                                    message: address must be an http or https address without user, query and fragment, such as http://prometheus.monitoring:9090
                              query:
                                description: 'PromQL, whose values must be within min and max. {{canary}} and {{control}} become expressions for the names of the pods on the candidate and on stable: max(queue_length{pod=~"{{canary}}"}).'
                                type: string
                                minLength: 1
                                maxLength: 4096
                              errors:
                                description: 'In place of query: a counter of errors, without rate(), such as sum(errors_total{pod=~"{{pods}}"}). It is asked for the canary and for stable, and compared as in gates.errors.'
                                type: string
                                minLength: 1
                                maxLength: 4096
                              requests:
                                description: "With errors: the counter of all requests. Without it, errors per pod are compared."
                                type: string
                                minLength: 1
                                maxLength: 4096
                              token:
                                description: "The bearer token to ask with. The Secret has to say so itself: its annotation fleetreload.dev/prometheus is the server's origin, such as http://prometheus.monitoring:9090."
                                type: object
                                required:
                                  - secret
                                properties:
                                  secret:
                                    description: A Secret of the policy's own namespace.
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
                              basicAuth:
                                description: A basic login, in place of token. Its Secret needs the same annotation.
                                type: object
                                required:
                                  - secret
                                properties:
                                  secret:
                                    description: It has the keys username and password.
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
                              headers:
                                description: More headers, such as a tenant's id.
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
                                          message: name must be the name of a header, such as X-Scope-OrgID
                                    value:
                                      description: A value that is no secret.
                                      type: string
                                      maxLength: 1024
                                      x-kubernetes-validations:
                                        - rule: self.matches("^[ -~]+$")
                                          message: value must be one line of ASCII
                                    secret:
                                      description: The Secret that has the value. It needs the same annotation as for token.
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
                                  x-kubernetes-validations:
                                    - rule: has(self.value) != has(self.secret)
                                      message: a header must have exactly one of value, secret
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                              ca:
                                description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                                type: object
                                required:
                                  - secret
                                properties:
                                  secret:
                                    description: A Secret of the policy's own namespace.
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
                            x-kubernetes-validations:
                              - rule: has(self.query) != has(self.errors) && (has(self.errors) || !has(self.requests))
                                message: prometheus needs either query, or errors with or without requests
                              - rule: (!has(self.errors) || self.errors.contains('{{pods}}')) && (!has(self.requests) || self.requests.contains('{{pods}}'))
                                message: 'prometheus: errors and requests must select their pods, such as pod=~"{{pods}}"'
                          json:
                            description: "In place of prometheus: any URL that answers JSON."
                            type: object
                            required:
                              - url
                              - jsonPath
                            properties:
                              url:
                                description: The address for a GET. {{canary}} and {{control}} become the pods' names, with commas. {{from}} and {{to}} become the start of the bake and now, in seconds since 1970; {{fromTime}} and {{toTime}} in RFC 3339.
                                type: string
                                maxLength: 4096
                                x-kubernetes-validations:
                                  - rule: self.matches("^https?://[-A-Za-z0-9._:[\\]]+/[!-~]*$")
                                    message: url must be an http or https address with a path, without user and spaces
                              jsonPath:
                                description: Where in the answer the number is, such as $.values[0]. Of a list, the last entry counts.
                                type: string
                                maxLength: 256
                                x-kubernetes-validations:
                                  - rule: self.matches("^\\$(\\.[A-Za-z_][-A-Za-z0-9_]*|\\[[0-9]{1,9}\\]|\\['[^']+'\\])*$")
                                    message: jsonPath must be a path such as $.config.version or $.items[0]['a name']
                              token:
                                description: "The bearer token to ask with. The Secret has to say so itself: its annotation fleetreload.dev/prometheus is the server's origin, such as http://prometheus.monitoring:9090."
                                type: object
                                required:
                                  - secret
                                properties:
                                  secret:
                                    description: A Secret of the policy's own namespace.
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
                              basicAuth:
                                description: A basic login, in place of token. Its Secret needs the same annotation.
                                type: object
                                required:
                                  - secret
                                properties:
                                  secret:
                                    description: It has the keys username and password.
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
                              headers:
                                description: More headers, such as a tenant's id.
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
                                          message: name must be the name of a header, such as X-Scope-OrgID
                                    value:
                                      description: A value that is no secret.
                                      type: string
                                      maxLength: 1024
                                      x-kubernetes-validations:
                                        - rule: self.matches("^[ -~]+$")
                                          message: value must be one line of ASCII
                                    secret:
                                      description: The Secret that has the value. It needs the same annotation as for token.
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
                                  x-kubernetes-validations:
                                    - rule: has(self.value) != has(self.secret)
                                      message: a header must have exactly one of value, secret
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys:
                                  - name
                              ca:
                                description: The CA certificates, in PEM, for an https address. Without it, those that are publicly trusted.
                                type: object
                                required:
                                  - secret
                                properties:
                                  secret:
                                    description: A Secret of the policy's own namespace.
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
                          min:
                            description: Every value of the answer must be at least this.
                            type: number
                          max:
                            description: Every value of the answer must be at most this.
                            type: number
                          interval:
                            description: How often it is asked. A duration from 1s to 10m.
                            type: string
                            default: 15s
                            maxLength: 32
                            x-kubernetes-validations:
                              - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('10m')
                                message: interval must be a duration such as 30s or 1h30m, from 1s to 10m
                          failures:
                            description: After this number of answers in a row out of bounds, the rollout fails.
                            type: integer
                            default: 1
                            minimum: 1
                            maximum: 10
                          noData:
                            description: "What an answer without values means. Pause: the wave waits, and says so."
                            type: string
                            enum:
                              - Pause
                              - Fail
                              - Pass
                            default: Pause
                          dryRun:
                            description: "To try a gate: its result is shown, and the rollout does not wait for it."
                            type: boolean
                            default: false
                        x-kubernetes-validations:
                          - rule: has(self.prometheus) != has(self.json)
                            message: "metrics: an entry needs exactly one of prometheus, json"
                          - rule: (has(self.min) || has(self.max)) != (has(self.prometheus) && has(self.prometheus.errors))
                            message: "metrics: an entry needs min, max or both, but none with prometheus.errors"
                          - rule: "!has(self.min) || !has(self.max) || self.min <= self.max"
                            message: "metrics: min must not be more than max"
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                    job:
                      description: "A smoke test: a Job that is run once in each bake and must succeed. The name of this gate is job."
                      type: object
                      required:
                        - template
                      properties:
                        template:
                          description: The pod of the Job, as in spec.template of a Job.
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
                          description: How long the Job may take. A duration from 10s to 24h.
                          type: string
                          default: 10m
                          maxLength: 32
                          x-kubernetes-validations:
                            - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('10s') && duration(self) <= duration('24h')
                              message: timeout must be a duration such as 30s or 1h30m, from 10s to 24h
                    errors:
                      description: Compares the errors, latency and work of pods on the candidate with stable or with before, from their counters and logs. It is on without this field.
                      type: object
                      properties:
                        mode:
                          description: "Report: the result is shown, and stops no rollout. Disabled: no log and no metrics page is read."
                          type: string
                          enum:
                            - Enforce
                            - Report
                            - Disabled
                          default: Enforce
                        counter:
                          description: The app's own counters, in place of the usual counters and log formats.
                          type: object
                          required:
                            - errors
                          properties:
                            errors:
                              description: The counter of errors, such as orders_total{result="failed"}. Its series are added up.
                              type: string
                              maxLength: 200
                              x-kubernetes-validations:
                                - rule: self.matches("^[A-Za-z_:][A-Za-z0-9_:]*(\\{\\w+=\"[^\"]*\"(, ?\\w+=\"[^\"]*\")*\\})?$")
                                  message: errors must be a counter's name, such as orders_total or orders_total{result="failed"}
                            requests:
                              description: The counter of all requests. Without it, errors per second are compared.
                              type: string
                              maxLength: 200
                              x-kubernetes-validations:
                                - rule: self.matches("^[A-Za-z_:][A-Za-z0-9_:]*(\\{\\w+=\"[^\"]*\"(, ?\\w+=\"[^\"]*\")*\\})?$")
                                  message: requests must be a counter's name, such as orders_total or orders_total{result="failed"}
                            port:
                              description: "The port of the metrics page. Without it: the annotation prometheus.io/port, or the port named metrics."
                              type: integer
                              minimum: 1
                              maximum: 65535
                            path:
                              description: "The path of the metrics page. Without it: the annotation prometheus.io/path, or /metrics."
                              type: string
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches("^/[!-~]*$")
                                  message: path must begin with /, such as /metrics
                        pattern:
                          description: A log line that matches this RE2 expression is an error. It replaces the usual counters and log formats.
                          type: string
                          minLength: 1
                          maxLength: 256
                          x-kubernetes-validations:
                            - rule: "''.matches(self) in [true, false]"
                              message: pattern must be a regular expression in RE2's syntax, without look-around and back references
                    refusal:
                      description: Looks in the app's log for its own word that it has refused the config. The name of this gate is refusal.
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
                              message: "container must be a container's name: lower case letters, digits and -"
                        phrases:
                          description: The gate fails if a log line contains one of these, such as Error reloading config.
                          type: array
                          minItems: 1
                          maxItems: 8
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                  x-kubernetes-validations:
                    - rule: "!has(self.http) || !has(self.metrics) || self.http.all(h, !self.metrics.exists(m, m.name == h.name))"
                      message: "gates: a name is there twice, in http and in metrics"
                maxUnavailable:
                  description: "Pods at once that are mid-reload, or stopped being Ready since the rollout began: a count, or a share of all pods, rounded down and at least 1."
                  maxLength: 32
                  x-kubernetes-int-or-string: true
                  x-kubernetes-validations:
                    - rule: 'type(self) == int ? self >= 1 && self <= 100000 : self in ["1%","2%","3%","4%","5%","6%","7%","8%","9%","10%","11%","12%","13%","14%","15%","16%","17%","18%","19%","20%","21%","22%","23%","24%","25%","26%","27%","28%","29%","30%","31%","32%","33%","34%","35%","36%","37%","38%","39%","40%","41%","42%","43%","44%","45%","46%","47%","48%","49%","50%","51%","52%","53%","54%","55%","56%","57%","58%","59%","60%","61%","62%","63%","64%","65%","66%","67%","68%","69%","70%","71%","72%","73%","74%","75%","76%","77%","78%","79%","80%","81%","82%","83%","84%","85%","86%","87%","88%","89%","90%","91%","92%","93%","94%","95%","96%","97%","98%","99%","100%"]'
                      message: maxUnavailable must be a count from 1 to 100000, such as 1 (no quotes), or a percent from 1% to 100%
                maxFailures:
                  description: "Pods that may fail before the rollout does: a count, or a share of all pods. With 0 the first failure rolls back."
                  maxLength: 32
                  x-kubernetes-int-or-string: true
                  x-kubernetes-validations:
                    - rule: 'type(self) == int ? self >= 0 && self <= 100000 : self in ["1%","2%","3%","4%","5%","6%","7%","8%","9%","10%","11%","12%","13%","14%","15%","16%","17%","18%","19%","20%","21%","22%","23%","24%","25%","26%","27%","28%","29%","30%","31%","32%","33%","34%","35%","36%","37%","38%","39%","40%","41%","42%","43%","44%","45%","46%","47%","48%","49%","50%","51%","52%","53%","54%","55%","56%","57%","58%","59%","60%","61%","62%","63%","64%","65%","66%","67%","68%","69%","70%","71%","72%","73%","74%","75%","76%","77%","78%","79%","80%","81%","82%","83%","84%","85%","86%","87%","88%","89%","90%","91%","92%","93%","94%","95%","96%","97%","98%","99%","100%"]'
                      message: maxFailures must be a count from 0 to 100000, such as 1 (no quotes), or a percent from 1% to 100%
                deadline:
                  description: If nothing moves for this time, the rollout fails. The time does not count while a person, a freeze or a window holds the rollout. A duration from 10s to 720h.
                  type: string
                  maxLength: 32
                  x-kubernetes-validations:
                    - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('10s') && duration(self) <= duration('720h')
                      message: deadline must be a duration such as 30s or 1h30m, from 10s to 720h
                windows:
                  description: "When rollouts may go forward. Outside of all windows they wait. A rollback needs no window. Without windows: always."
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
                        description: "When it opens: minute, hour, day of the month, month, day of the week. 0 2 * * 1-5 is 2 o'clock from Monday to Friday."
                        type: string
                        minLength: 1
                        maxLength: 128
                        x-kubernetes-validations:
                          - rule: self.matches("^[-0-9A-Za-z*/,#?]+( +[-0-9A-Za-z*/,#?]+){4}$")
                            message: "cron must be five fields: minute, hour, day of the month, month, day of the week, such as 0 2 * * 1-5"
                      duration:
                        description: For how long it stays open. A duration from 1m to 168h.
                        type: string
                        maxLength: 32
                        x-kubernetes-validations:
                          - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1m') && duration(self) <= duration('168h')
                            message: duration must be a duration such as 30s or 1h30m, from 1m to 168h
                      timeZone:
                        description: The time zone of cron, by its IANA name such as Europe/Berlin. It keeps summer time.
                        type: string
                        default: UTC
                        minLength: 1
                        maxLength: 64
                        x-kubernetes-validations:
                          - rule: self.matches("^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$")
                            message: timeZone must be the name of a time zone such as Europe/Berlin
                onFailure:
                  description: "What happens when a rollout fails. Rollback: pods with the edit go back to stable. Pause: no pod goes back, and a person decides."
                  type: string
                  enum:
                    - Rollback
                    - Pause
                onNewRevision:
                  description: "What an edit during a rollout does. Supersede: the rollout ends, and a new one begins. Finish: the new one begins when the old one has ended."
                  type: string
                  enum:
                    - Supersede
                    - Finish
                mode:
                  description: "Observe: no pod is pinned, replaced or reloaded. The policy records what each edit did to the pods that started on it, and which wave would have stopped it. Enforce, or left out: edits are rolled out."
                  type: string
                  enum:
                    - Enforce
                    - Observe
                releases:
                  description: "Which new pod templates go in waves. WithConfig, or left out: a template that comes with an edit of the sources, or that changes env or args and no image. All: every template. None: Kubernetes rolls templates out at its own pace."
                  type: string
                  enum:
                    - WithConfig
                    - All
                    - None
                releaseBudget:
                  description: "How long a release may take, such as 4m30s for Helm, which waits five minutes. The bakes of the default waves shrink to fit. Other waves never do. A duration from 1m to 24h. Left out: no limit."
                  type: string
                  maxLength: 32
                  x-kubernetes-validations:
                    - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1m') && duration(self) <= duration('24h')
                      message: releaseBudget must be a duration such as 30s or 1h30m, from 1m to 24h
                urgentEdits:
                  description: "Allow, or left out: an edit skips its bakes if its source has a new value in the annotation fleetreload.dev/urgent. Forbid: the annotation is ignored."
                  type: string
                  enum:
                    - Allow
                    - Forbid
                repin:
                  description: "For generated policies. Automatic, or left out: pods that started without a pin while the webhook was away are replaced in waves, one workload at a time, where a restart does no harm. Never: they stay until a person or an edit replaces them."
                  type: string
                  enum:
                    - Automatic
                    - Never
                change:
                  description: "A name for the present content of the sources, such as a checksum or a commit. Let your renderer write it: Argo CD, Flux and Helm then wait for the verdict on this edit, and cannot take the one before. If a source has the annotation fleetreload.dev/change, they also wait until it has the same value."
                  type: string
                  minLength: 1
                  maxLength: 128
                paused:
                  description: "Pause: no other pod gets an edit, and no wave opens."
                  type: boolean
                  default: false
                leave:
                  description: Take the pods out of Fleet Reload. As soon as the sources say what is stable, pods are replaced in waves by pods that read the live objects, and then what the operator kept is deleted. `kubectl reload leave` sets it, and deletes the policy at the end.
                  type: boolean
                pin:
                  description: "With restart: replace pods that read the live objects, in waves, by pods that have a pin. Such pods are older than their policy, or came while the webhook did not answer. `kubectl reload pin` sets it, and takes it out at the end."
                  type: boolean
                revisionHistoryLimit:
                  description: How many ended Reloads are kept of each outcome, such as Succeeded or Superseded, with the revisions that they name; and of requests. Besides, those of what is in quarantine.
                  type: integer
                  minimum: 0
                  maximum: 100
              x-kubernetes-validations:
                - rule: "!has(self.handle) || !has(self.handle.verify) || !has(self.handle.verify.http) || !has(self.handle.verify.http.equals) || !has(self.handle.verify.http.equals.source) || self.sources.exists_one(s, (has(s.configMap) && s.configMap.name == self.handle.verify.http.equals.source) || (has(s.secret) && s.secret.name == self.handle.verify.http.equals.source))"
                  message: handle.verify.http.equals.source must be the name of exactly one of spec.sources
                - rule: "!has(self.handle) || has(self.handle.restart) || size(self.sources) > 0"
                  message: sources must name at least one ConfigMap or Secret, unless handle is restart, or left out
                - rule: "!has(self.handle) || has(self.handle.restart) || !self.sources.exists(s, (has(s.configMap) && has(s.configMap.live) && s.configMap.live) || (has(s.secret) && has(s.secret.live) && s.secret.live))"
                  message: "sources: live is for a policy that replaces pods (restart): with another handle the sidecar brings the files"
            status:
              description: The progress of rollouts. The operator writes it, and keeps no other state.
              type: object
              default:
                observedGeneration: 0
              properties:
                observedGeneration:
                  description: The generation of the spec that this status was made from.
                  type: integer
                  minimum: 0
                change:
                  description: The spec.change of that generation.
                  type: string
                  minLength: 1
                  maxLength: 128
                conditions:
                  description: Ready, Reconciling and Stalled, as kubectl wait, Argo CD, Flux and Helm read them, and Protected.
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
                        description: "Ready: every pod runs the present content of all that it reads, and pods do not fail. It is Unknown if that cannot be known. Reconciling: under way, or paused. Stalled: a person must look. Protected: a bad edit would be stopped. If not, the message says what is missing."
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
                phase:
                  description: "Healthy: all pods run what the sources say. Progressing: a rollout is under way. Paused: a person, a window or another policy has to act, and pods do not fail. Degraded: a rollout failed, or pods fail now."
                  type: string
                  enum:
                    - Healthy
                    - Progressing
                    - Paused
                    - Degraded
                message:
                  description: Why this phase, such as "wave 1 of 3 bakes".
                  type: string
                  maxLength: 512
                reasons:
                  description: The same as codes with their fields, the most important one first.
                  type: array
                  maxItems: 8
                  items:
                    type: object
                    required:
                      - reason
                    properties:
                      reason:
                        description: "The code, such as AwaitingApproval: docs/reference/conditions.md lists them."
                        type: string
                        maxLength: 64
                      revision:
                        description: The revision that the reason is about.
                        type: string
                        maxLength: 64
                      wave:
                        description: The wave that it is about; the first one is 1.
                        type: integer
                        minimum: 0
                      waves:
                        description: How many waves there are.
                        type: integer
                        minimum: 0
                      rollout:
                        description: The rollout that it is about.
                        type: integer
                        minimum: 0
                      names:
                        description: "Pods, gates, controllers or budgets that it is about: four of them at most, except for gates."
                        type: array
                        maxItems: 20
                        items:
                          type: string
                          maxLength: 300
                      by:
                        description: The person who caused it.
                        type: string
                        maxLength: 253
                      at:
                        description: When it ends.
                        type: string
                        maxLength: 64
                      limit:
                        description: The limit that is reached, as the policy says it.
                        type: string
                        maxLength: 64
                      text:
                        description: What a person, an app or an API said.
                        type: string
                        maxLength: 512
                stableRevision:
                  description: The last revision that passed its last gate.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: "stableRevision must be a revision's name: 16 hex digits"
                candidateRevision:
                  description: The revision that is rolling out. Absent between rollouts.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: "candidateRevision must be a revision's name: 16 hex digits"
                sourceRevision:
                  description: The revision of the sources, as they were read last.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: "sourceRevision must be a revision's name: 16 hex digits"
                rollout:
                  description: Rollouts so far; the last one is the Reload <policy>-<rollout>. Recorded before that Reload is made.
                  type: integer
                  minimum: 0
                  maximum: 999999999
                outcome:
                  description: How the last rollout ended. Absent while it runs, and while its pods return to stable.
                  type: string
                  enum:
                    - Succeeded
                    - RolledBack
                    - RollbackFailed
                    - Superseded
                    - Aborted
                wave:
                  description: The wave of the rollout that is open, or was open last; the first one is 1. Absent while none was.
                  type: integer
                  minimum: 1
                startedAt:
                  description: When the rollout began.
                  type: string
                  format: date-time
                bakeStartedAt:
                  description: When the open wave's last pod had applied and was Ready.
                  type: string
                  format: date-time
                waves:
                  description: The waves that the rollout has opened, first to last.
                  type: array
                  maxItems: 16
                  items:
                    type: object
                    required:
                      - upTo
                      - pods
                      - openedAt
                    properties:
                      upTo:
                        description: "How far the wave reached, as the policy said then: a count such as 1, or a share such as 10%."
                        type: string
                        maxLength: 6
                      pods:
                        description: How many pods it reached, counting the waves before it.
                        type: integer
                        minimum: 0
                      openedAt:
                        description: When the wave opened.
                        type: string
                        format: date-time
                      passedAt:
                        description: When its bake ended without a failure.
                        type: string
                        format: date-time
                      gates:
                        description: What the gates saw in its bake, or why they did not judge it.
                        type: string
                        maxLength: 180
                      approvedBy:
                        description: Who let it open, cut to 128 characters. Absent where nobody had to.
                        type: string
                        maxLength: 128
                undone:
                  description: The revision that the sources had when a person chose another revision. It is ignored until the sources change.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: "undone must be a revision's name: 16 hex digits"
                gates:
                  description: The results of the measured gates in this bake. Updated only when the rollout changes its state.
                  type: array
                  maxItems: 19
                  items:
                    type: object
                    required:
                      - name
                      - verdict
                      - message
                    properties:
                      name:
                        description: The name of the gate; that of the job is job.
                        type: string
                        maxLength: 63
                      verdict:
                        description: "The result. NotJudged: it had no data, or is a dry run, and does not hold the wave. Wait: not known yet. Unknown: it could not be measured. Pause: it cannot be measured until a person fixes something."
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
                        description: "For a gate that compares errors: the error rates of its last intervals, oldest first."
                        type: object
                        required:
                          - unit
                          - canary
                          - stable
                        properties:
                          unit:
                            description: Percent of the requests, or errors per pod and minute.
                            type: string
                            enum:
                              - "%"
                              - per pod and minute
                          canary:
                            description: Of pods on the candidate.
                            type: array
                            maxItems: 12
                            items:
                              type: number
                          stable:
                            description: Of pods on stable.
                            type: array
                            maxItems: 12
                            items:
                              type: number
                revisions:
                  description: What the stable and the candidate revision are made of.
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
                            message: "name must be a revision's name: 16 hex digits"
                      sources:
                        description: What it is made of, in the order of spec.sources.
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
                              description: "Names the content: the object <source>-<digest> holds it. That of a Secret is keyed. Absent where an optional source was not there."
                              type: string
                              maxLength: 16
                              x-kubernetes-validations:
                                - rule: self.matches("^[0-9a-f]{16}$")
                                  message: digest must be 16 hex digits
                quarantined:
                  description: "Revisions that failed a gate: never assigned again while their content stays the same."
                  type: array
                  maxItems: 20
                  items:
                    type: object
                    required:
                      - revision
                      - at
                      - reason
                      - message
                    properties:
                      revision:
                        description: The revision that failed a gate.
                        type: string
                        maxLength: 16
                        x-kubernetes-validations:
                          - rule: self.matches("^[0-9a-f]{16}$")
                            message: "revision must be a revision's name: 16 hex digits"
                      at:
                        description: When it failed.
                        type: string
                        format: date-time
                      reason:
                        description: Why it failed, as a code, such as MemberRefused.
                        type: string
                        maxLength: 64
                      message:
                        description: Why it failed, in words. The messages of older entries are shortened.
                        type: string
                        maxLength: 180
                      rollout:
                        description: "The rollout in which it failed: on its Reload the quarantine can be lifted, by spec.retry."
                        type: integer
                        minimum: 1
                        maximum: 999999999
                      specs:
                        description: A digest of the pod specs with which it failed. A new template with another spec tries it again.
                        type: string
                        maxLength: 64
                      isFinal:
                        description: It was a second try. There is no third one by itself.
                        type: boolean
                pods:
                  description: Counts of pods. They are at most 10 s old.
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
                      description: "Selected pods that can serve: also detached ones, and terminating ones that are still Ready."
                      type: integer
                      minimum: 0
                    protected:
                      description: Those on which a bad edit would be stopped.
                      type: integer
                      minimum: 0
                    failing:
                      description: Those that crash again and again, or stopped being Ready.
                      type: integer
                      minimum: 0
                    managed:
                      description: "Those that take part and stay: they have the sidecar, or the policy can replace them. A rollout never waits for the others."
                      type: integer
                      minimum: 0
                    connected:
                      description: Those whose sidecar is connected.
                      type: integer
                      minimum: 0
                    assigned:
                      description: Those to which the candidate is assigned, or stable between rollouts.
                      type: integer
                      minimum: 0
                    applied:
                      description: Those that applied what is assigned.
                      type: integer
                      minimum: 0
                    confirmed:
                      description: "Those that applied it with proof: handle.verify passed, or they started on it and became Ready."
                      type: integer
                      minimum: 0
                    unknown:
                      description: "Those that read the live objects and started before the last edit of them: whether they run it is not known."
                      type: integer
                      minimum: 0
                    refused:
                      description: Those that refused the candidate.
                      type: integer
                      minimum: 0
                    ready:
                      description: Those whose app containers are all ready.
                      type: integer
                      minimum: 0
                protected:
                  description: pods.protected of pods.total, such as 27/27.
                  type: string
                  maxLength: 64
                deliveries:
                  description: "For a generated policy: how an edit of each source reaches the pods."
                  type: array
                  maxItems: 64
                  items:
                    type: object
                    required:
                      - source
                      - delivery
                      - reason
                    properties:
                      source:
                        description: The source, such as ConfigMap/web.
                        type: string
                        maxLength: 263
                      delivery:
                        description: Watch, Reload, Restart, NextStart or Live.
                        type: string
                        maxLength: 16
                      reason:
                        description: A code for the reason. kubectl reload status explains it.
                        type: string
                        maxLength: 32
                observedSources:
                  description: The version of each source that was read last, in the order of spec.sources.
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
                        description: "The resourceVersion that was read last: tells whether an edit has been seen."
                        type: string
                        maxLength: 64
                offenders:
                  description: Up to 20 pods that refused or failed.
                  type: array
                  maxItems: 20
                  items:
                    type: object
                    required:
                      - member
                      - message
                    properties:
                      member:
                        description: The pod's name.
                        type: string
                        maxLength: 253
                      message:
                        description: What it answered, or what was seen.
                        type: string
                        maxLength: 180
                      isFailing:
                        description: The pod fails now. Otherwise it refused a revision.
                        type: boolean
                memory:
                  description: "What the operator remembers between reconciles. It is no API: any version may change it."
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
