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
          description: A ReloadClass has the waves, gates and limits for all ReloadPolicies that name it in spec.className.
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
              description: The fields that policies inherit. They mean the same as in a ReloadPolicy.
              type: object
              properties:
                preflight:
                  description: Checks of an edit before the first wave. They compare it with what is stable. An edit that fails reaches no pod.
                  type: object
                  default: {}
                  properties:
                    jsonSchema:
                      description: What keys must look like. The error names the path that does not match.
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
                      default: 90%
                      maxLength: 6
                      x-kubernetes-validations:
                        - rule: self.matches("^[1-9][0-9]{0,4}%$")
                          message: maxGrowth must be a percent such as 50%, from 1% to 99999%
                    maxShrink:
                      description: How much smaller than in stable a source may be, all of its keys together. With 50%, a source of 100 KB must keep 50 KB. With 100% there is no limit. A source of up to 1 KiB has no limit either.
                      type: string
                      default: 50%
                      maxLength: 4
                      x-kubernetes-validations:
                        - rule: self.matches("^([1-9][0-9]?|100)%$")
                          message: maxShrink must be a percent such as 50%, from 1% to 100%
                    allow:
                      description: "What an edit may also do. Empty: make a key empty that has a value in stable, or remove all keys of a source that has several."
                      type: array
                      default: []
                      maxItems: 1
                      items:
                        type: string
                        enum:
                          - Empty
                      x-kubernetes-list-type: set
                trigger:
                  description: How long a rollout waits after an edit, so that several edits become one rollout.
                  type: object
                  default: {}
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
                  default:
                    - upTo: 1
                      bake: 2m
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
                  default: {}
                  properties:
                    readiness:
                      description: Every pod with the edit must stay Ready during the bake. Always on.
                      type: object
                      default: {}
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
                  default: 25%
                  maxLength: 32
                  x-kubernetes-int-or-string: true
                  x-kubernetes-validations:
                    - rule: 'type(self) == int ? self >= 1 && self <= 100000 : self in ["1%","2%","3%","4%","5%","6%","7%","8%","9%","10%","11%","12%","13%","14%","15%","16%","17%","18%","19%","20%","21%","22%","23%","24%","25%","26%","27%","28%","29%","30%","31%","32%","33%","34%","35%","36%","37%","38%","39%","40%","41%","42%","43%","44%","45%","46%","47%","48%","49%","50%","51%","52%","53%","54%","55%","56%","57%","58%","59%","60%","61%","62%","63%","64%","65%","66%","67%","68%","69%","70%","71%","72%","73%","74%","75%","76%","77%","78%","79%","80%","81%","82%","83%","84%","85%","86%","87%","88%","89%","90%","91%","92%","93%","94%","95%","96%","97%","98%","99%","100%"]'
                      message: maxUnavailable must be a count from 1 to 100000, such as 1 (no quotes), or a percent from 1% to 100%
                maxFailures:
                  description: "Pods that may fail before the rollout does: a count, or a share of all pods. With 0 the first failure rolls back."
                  default: 0
                  maxLength: 32
                  x-kubernetes-int-or-string: true
                  x-kubernetes-validations:
                    - rule: 'type(self) == int ? self >= 0 && self <= 100000 : self in ["1%","2%","3%","4%","5%","6%","7%","8%","9%","10%","11%","12%","13%","14%","15%","16%","17%","18%","19%","20%","21%","22%","23%","24%","25%","26%","27%","28%","29%","30%","31%","32%","33%","34%","35%","36%","37%","38%","39%","40%","41%","42%","43%","44%","45%","46%","47%","48%","49%","50%","51%","52%","53%","54%","55%","56%","57%","58%","59%","60%","61%","62%","63%","64%","65%","66%","67%","68%","69%","70%","71%","72%","73%","74%","75%","76%","77%","78%","79%","80%","81%","82%","83%","84%","85%","86%","87%","88%","89%","90%","91%","92%","93%","94%","95%","96%","97%","98%","99%","100%"]'
                      message: maxFailures must be a count from 0 to 100000, such as 1 (no quotes), or a percent from 1% to 100%
                deadline:
                  description: If nothing moves for this time, the rollout fails. The time does not count while a person, a freeze or a window holds the rollout. A duration from 10s to 720h.
                  type: string
                  default: 1h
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
                  default: Rollback
                onNewRevision:
                  description: "What an edit during a rollout does. Supersede: the rollout ends, and a new one begins. Finish: the new one begins when the old one has ended."
                  type: string
                  enum:
                    - Supersede
                    - Finish
                  default: Supersede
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
                revisionHistoryLimit:
                  description: How many ended Reloads are kept of each outcome, such as Succeeded or Superseded, with the revisions that they name; and of requests. Besides, those of what is in quarantine.
                  type: integer
                  default: 10
                  minimum: 0
                  maximum: 100
                profiles:
                  description: Profiles of programs, in addition to the built-in ones. They decide how the workloads of this class get their edits.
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
                        description: Names of its images, without registry and tag. traefik also matches mirrored-traefik.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                      commands:
                        description: Names of its executable. They are compared with the first word of a container's command.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                      pathFlags:
                        description: The flags whose value is a config file or directory, such as --config.file.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                      paths:
                        description: Its config files and directories, if it has none of these flags. The main file comes first.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                      watches:
                        description: The program rereads these paths by itself.
                        type: boolean
                      http:
                        description: The program reloads on a POST request.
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
                          ifFlags:
                            description: The endpoint exists only with all of these flags.
                            type: array
                            maxItems: 8
                            items:
                              type: string
                              minLength: 1
                              maxLength: 256
                          unlessFlags:
                            description: Each of these flags may move or protect the endpoint, so it is not used.
                            type: array
                            maxItems: 8
                            items:
                              type: string
                              minLength: 1
                              maxLength: 256
                      signal:
                        description: The program reloads on a signal. It is used only if the workload asks for the delivery Reload.
                        type: object
                        required:
                          - signal
                          - process
                        properties:
                          signal:
                            description: The signal on which the program reloads.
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
                            description: The process replaces its workers if it accepts the config, which proves a reload.
                            type: boolean
                      refusals:
                        description: Phrases that the program logs when it refuses new config.
                        type: array
                        maxItems: 8
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                      check:
                        description: A command that checks the config. {config} stands for the main file.
                        type: array
                        maxItems: 16
                        items:
                          type: string
                          minLength: 1
                          maxLength: 256
                      counters:
                        description: Where the gate errors finds its counters.
                        type: object
                        properties:
                          port:
                            description: The port of its metrics page, if the pod names none.
                            type: integer
                            minimum: 1
                            maximum: 65535
                          path:
                            description: The path of that page, if it is not /metrics.
                            type: string
                            maxLength: 256
                          requests:
                            description: The counter of all requests or jobs, such as jobs_total. Usual names need no entry.
                            type: string
                            maxLength: 200
                          errors:
                            description: The counter of those that failed, such as jobs_total{result="failed"}. It needs requests.
                            type: string
                            maxLength: 200
                      holdsState:
                        description: A restart loses data or sessions, so an only pod is not replaced for an edit.
                        type: boolean
                      canRunTwice:
                        description: Two pods can serve side by side, even if the workload has one replica.
                        type: boolean
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
