# Made by hack/generate/crds.ts from the zod types in crds/: change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: reloadclasses.fleetreload.dev
spec:
  group: fleetreload.dev
  scope: Cluster
  names:
    kind: ReloadClass
    listKind: ReloadClassList
    plural: reloadclasses
    singular: reloadclass
    shortNames:
      - rlc
    categories:
      - fleetreload
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Mode
          type: string
          jsonPath: .spec.mode
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: A ReloadClass defines waves, gates and limits for the ReloadPolicies that reference it in spec.className.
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
            spec:
              description: The fields that policies inherit. They have the same meaning as in a ReloadPolicy.
              type: object
              properties:
                preflight:
                  description: Checks that validate an edit, and compare it with the stable revision, before the first wave. An edit that fails them never reaches a pod.
                  type: object
                  default: {}
                  properties:
                    jsonSchema:
                      description: Schemas that keys must conform to. Errors include the path that does not match.
                      type: array
                      default: []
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
                      default: 90%
                      maxLength: 6
                      x-kubernetes-validations:
                        - rule: self.matches("^[1-9][0-9]{0,4}%$")
                          message: maxGrowth must be a percentage from 1% to 99999%
                    maxShrink:
                      description: How much the total size of a source can shrink relative to the stable revision. For example, 50% allows a 100 KB source to shrink to 50 KB, and 100% disables the limit. Sources of up to 1 KiB are exempt. Secrets are checked only if the limit is below its default.
                      type: string
                      default: 50%
                      maxLength: 4
                      x-kubernetes-validations:
                        - rule: self.matches("^([1-9][0-9]?|100)%$")
                          message: maxShrink must be a percentage from 1% to 100%
                    allow:
                      description: Edits to allow that are otherwise rejected. Empty allows clearing a key of a ConfigMap that has several lines in the stable revision, or removing all keys from a ConfigMap that has several. A Secret may always be emptied.
                      type: array
                      default: []
                      maxItems: 1
                      items:
                        type: string
                        enum:
                          - Empty
                      x-kubernetes-list-type: set
                trigger:
                  description: How long to wait after an edit, so that several edits can be combined into one rollout.
                  type: object
                  default: {}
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
                  default:
                    - upTo: 1
                      bake: 2m
                      minBake: 30s
                    - upTo: 25%
                      bake: 30s
                    - upTo: 100%
                      bake: 30s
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
                  default: {}
                  properties:
                    readiness:
                      description: Requires every updated pod to stay Ready during the bake. Always enabled.
                      type: object
                      default: {}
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
                  default: 25%
                  maxLength: 32
                  x-kubernetes-int-or-string: true
                  x-kubernetes-validations:
                    - rule: 'type(self) == int ? self >= 1 && self <= 100000 : self in ["1%","2%","3%","4%","5%","6%","7%","8%","9%","10%","11%","12%","13%","14%","15%","16%","17%","18%","19%","20%","21%","22%","23%","24%","25%","26%","27%","28%","29%","30%","31%","32%","33%","34%","35%","36%","37%","38%","39%","40%","41%","42%","43%","44%","45%","46%","47%","48%","49%","50%","51%","52%","53%","54%","55%","56%","57%","58%","59%","60%","61%","62%","63%","64%","65%","66%","67%","68%","69%","70%","71%","72%","73%","74%","75%","76%","77%","78%","79%","80%","81%","82%","83%","84%","85%","86%","87%","88%","89%","90%","91%","92%","93%","94%","95%","96%","97%","98%","99%","100%"]'
                      message: maxUnavailable must be an integer from 1 to 100000 (without quotes), or a percentage from 1% to 100%
                maxFailures:
                  description: The number or percentage of pods that can fail without failing the rollout. If 0, the first failure fails the rollout.
                  default: 0
                  maxLength: 32
                  x-kubernetes-int-or-string: true
                  x-kubernetes-validations:
                    - rule: 'type(self) == int ? self >= 0 && self <= 100000 : self in ["1%","2%","3%","4%","5%","6%","7%","8%","9%","10%","11%","12%","13%","14%","15%","16%","17%","18%","19%","20%","21%","22%","23%","24%","25%","26%","27%","28%","29%","30%","31%","32%","33%","34%","35%","36%","37%","38%","39%","40%","41%","42%","43%","44%","45%","46%","47%","48%","49%","50%","51%","52%","53%","54%","55%","56%","57%","58%","59%","60%","61%","62%","63%","64%","65%","66%","67%","68%","69%","70%","71%","72%","73%","74%","75%","76%","77%","78%","79%","80%","81%","82%","83%","84%","85%","86%","87%","88%","89%","90%","91%","92%","93%","94%","95%","96%","97%","98%","99%","100%"]'
                      message: maxFailures must be an integer from 0 to 100000 (without quotes), or a percentage from 1% to 100%
                deadline:
                  description: How long a rollout can go without making progress before it fails. Time spent waiting for a person, a freeze or a window does not count. A duration from 10s to 720h.
                  type: string
                  default: 1h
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
                  default: Rollback
                onNewRevision:
                  description: How to handle an edit during a rollout. Supersede ends the current rollout and starts a new one. Finish waits for the current rollout to end first.
                  type: string
                  enum:
                    - Supersede
                    - Finish
                  default: Supersede
                mode:
                  description: Enforce (the default) rolls out edits. Observe does not pin, replace or reload any pods; it only records how each edit affected the pods that started with it, and which wave would have stopped it.
                  type: string
                  enum:
                    - Enforce
                    - Observe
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
                revisionHistoryLimit:
                  description: The number of finished Reloads to keep for each outcome, such as Succeeded or Superseded, along with their ConfigMaps. The same limit applies to requests. Reloads of refused revisions are kept in addition.
                  type: integer
                  format: int32
                  default: 10
                  minimum: 0
                  maximum: 100
                liveSources:
                  description: "Applies only where the class is binding. With Forbid (the default), live: true on a source is ignored, as are workload annotations that would result in the Live delivery."
                  type: string
                  enum:
                    - Allow
                    - Forbid
                togetherSources:
                  description: "Applies only where the class is binding. With Forbid (the default), a policy that has a source with together: true does not roll out edits."
                  type: string
                  enum:
                    - Allow
                    - Forbid
                fleet:
                  description: Coordinates the rollouts of all namespaces whose fleetreload.dev/fleet label names this class. Policies do not inherit this field, and keep their own class.
                  type: object
                  properties:
                    maxConcurrent:
                      description: The maximum number of rollouts that replace pods at the same time. A rollout counts for at most ten minutes. With a limit above 1, no namespace gets all of it. Rollbacks, retries, urgent edits and unlisted Secrets never wait. If omitted, there is no limit.
                      type: integer
                      format: int64
                      minimum: 1
                    sources:
                      description: The sources whose changes are shared, such as ConfigMap/base. A * stands for any text, as in ConfigMap/*-config, and all that one entry matches count as one source. A shared change starts in one namespace, follows the stages, and stops if it fails. List a Secret only if all namespaces of the fleet may know its value.
                      type: array
                      default: []
                      maxItems: 16
                      items:
                        type: string
                        maxLength: 263
                        x-kubernetes-validations:
                          - rule: self.matches('^(ConfigMap|Secret)/[-.a-z0-9*]+$')
                            message: write a source as ConfigMap/NAME or Secret/NAME, such as ConfigMap/base or ConfigMap/*-config
                      x-kubernetes-list-type: atomic
                    maxFailures:
                      description: The number of namespaces in which a shared change can fail without stopping it in the others.
                      type: integer
                      format: int64
                      default: 0
                      minimum: 0
                    maxWait:
                      description: How long a change waits to arrive in an earlier stage. After that it starts without that stage, with a warning. A duration from 1s to 720h.
                      type: string
                      default: 5m
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: self.matches("^([0-9]{1,5}(h|m|s|ms))+$") && duration(self) >= duration('1s') && duration(self) <= duration('720h')
                          message: maxWait must be a duration between 1s and 720h, in a format such as 30s or 1h30m
                profiles:
                  description: Program profiles to use in addition to the built-in ones. Profiles determine how edits are delivered to workloads in this class.
                  type: array
                  maxItems: 32
                  items:
                    type: object
                    required:
                      - name
                    properties:
                      name:
                        description: The name of the program. A profile replaces the built-in one of the same name.
                        type: string
                        minLength: 1
                        maxLength: 63
                      images:
                        description: The program's image names, without a registry or tag. For example, traefik also matches mirrored-traefik.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: atomic
                      commands:
                        description: The program's executable names, which are matched against the first word of a container's command.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: atomic
                      ignoredAsSidecar:
                        description: Whether the profile applies only if the pod's other containers are reloaders. Set it for an agent that often runs beside an app.
                        type: boolean
                      pathFlags:
                        description: The flags whose value is a config file or directory, such as --config.file.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: atomic
                      paths:
                        description: The config files and directories that the program uses if none of pathFlags is set. List the main file first.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: atomic
                      trustPaths:
                        description: The directories of trusted keys and certificates, which the program rereads automatically. A source that is mounted there is treated like a certificate.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: atomic
                      templatePaths:
                        description: The directories of templates that the image's entrypoint renders once. A reload does not read a source that is mounted there.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: atomic
                      apiConfigMaps:
                        description: The names of the ConfigMaps that the program reads through the Kubernetes API. Their edits reach all pods at once, so kubectl reload status lists them as a gap.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: atomic
                      watches:
                        description: Whether the program rereads these paths automatically.
                        type: boolean
                      http:
                        description: The program reloads on a POST request.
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
                          ifFlags:
                            description: Flags that must all be set for the endpoint to exist.
                            type: array
                            maxItems: 8
                            items:
                              type: string
                              minLength: 1
                              maxLength: 256
                            x-kubernetes-list-type: atomic
                          unlessFlags:
                            description: Flags that can move or restrict the endpoint. If any is set, the endpoint is not used.
                            type: array
                            maxItems: 8
                            items:
                              type: string
                              minLength: 1
                              maxLength: 256
                            x-kubernetes-list-type: atomic
                          portFlags:
                            description: Flags whose value replaces port, such as 9091 or :9091. The first one that is set counts.
                            type: array
                            maxItems: 8
                            items:
                              type: string
                              minLength: 1
                              maxLength: 256
                            x-kubernetes-list-type: atomic
                          prefixFlags:
                            description: Flags whose value goes before path. Of a URL, only the URL's path is used. The first one that is set counts.
                            type: array
                            maxItems: 8
                            items:
                              type: string
                              minLength: 1
                              maxLength: 256
                            x-kubernetes-list-type: atomic
                      signal:
                        description: The program reloads on a signal. It is used only if the workload requests the Reload delivery.
                        type: object
                        required:
                          - signal
                          - process
                        properties:
                          signal:
                            description: The signal that makes the program reload.
                            type: string
                            enum:
                              - SIGHUP
                              - SIGUSR1
                              - SIGUSR2
                              - SIGWINCH
                          process:
                            description: The name of the process, such as nginx.
                            type: string
                            minLength: 1
                            maxLength: 15
                          renewsWorkers:
                            description: Whether the process replaces its workers when it accepts new config. This is used to confirm a reload.
                            type: boolean
                      refusals:
                        description: Phrases that the program logs when it refuses new config.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: atomic
                      notRefusals:
                        description: A log line is not a refusal if it also contains one of these phrases.
                        type: array
                        maxItems: 7
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: atomic
                      scansDirectories:
                        description: Whether the program loads every file that it finds in a config directory. An error about a missing file is then not a refusal, because an update can remove a file during the scan.
                        type: boolean
                      check:
                        description: A command that checks the config. {config} is replaced with the path of the main file.
                        type: array
                        maxItems: 16
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                        x-kubernetes-list-type: atomic
                      counters:
                        description: The counters that the errors gate reads.
                        type: object
                        properties:
                          port:
                            description: The metrics port, if the pod does not specify one.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 65535
                          path:
                            description: The metrics path. Defaults to /metrics.
                            type: string
                            maxLength: 256
                          requests:
                            description: The counter of all requests or jobs, such as jobs_total. Well-known counters are detected automatically.
                            type: string
                            maxLength: 200
                          errors:
                            description: The counter of failed requests or jobs, such as jobs_total{result="failed"}. Requires requests.
                            type: string
                            maxLength: 200
                      holdsState:
                        description: Whether a restart loses data or sessions. If true, pods are not replaced to apply an edit, unless the workload or the policy asks for that.
                        type: boolean
                      canRunTwice:
                        description: Whether two pods can serve side by side, even if the workload has one replica.
                        type: boolean
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
              x-kubernetes-validations:
                - rule: "!has(self.gates) || !has(self.gates.exec)"
                  message: gates.exec runs a command in the containers of one app, so set it in a ReloadPolicy
