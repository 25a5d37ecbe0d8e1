# Three versions of a tiny model. Real models are on a shared volume, or the sidecar fetches them.
apiVersion: v1
kind: ConfigMap
metadata:
  name: models
  namespace: example-model
data:
  config.pbtxt: |
    backend: "python"
    input [{ name: "x", data_type: TYPE_FP32, dims: [1] }]
    output [{ name: "score", data_type: TYPE_FP32, dims: [1] }]
    instance_group [{ kind: KIND_CPU }]
  model.py: |
    import triton_python_backend_utils as triton

    WEIGHTS = {"fraud-1": 0.5, "fraud-2": 0.625, "fraud-3": 40}

    class TritonPythonModel:
        def initialize(self, args):
            self.weight = WEIGHTS[args["model_name"]]

        def execute(self, requests):
            inputs = [triton.get_input_tensor_by_name(each, "x").as_numpy() for each in requests]
            return [triton.InferenceResponse([triton.Tensor("score", x * self.weight)]) for x in inputs]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fraud
  namespace: example-model
spec:
  replicas: 3
  selector: { matchLabels: { app: fraud } }
  template:
    metadata: { labels: { app: fraud } }
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: { runAsUser: 1000 }
      containers:
        - name: triton
          image: localhost/partner-triton:1 # on your own cluster: NVIDIA's tritonserver
          command: [tritonserver, --model-repository=/models, --model-control-mode=explicit]
          resources: { requests: { cpu: 100m, memory: 256Mi } }
          readinessProbe: { httpGet: { path: /v2/models/fraud/ready, port: 8000 }, periodSeconds: 2 }
          volumeMounts:
            - { name: version, mountPath: /etc/fraud }
            - { name: models, mountPath: /models/fraud-1 }
            - { name: models, mountPath: /models/fraud-2 }
            - { name: models, mountPath: /models/fraud-3 }
      volumes:
        - { name: version, configMap: { name: fraud-model } }
        - name: models
          configMap:
            name: models
            items: [{ key: config.pbtxt, path: config.pbtxt }, { key: model.py, path: 1/model.py }]
