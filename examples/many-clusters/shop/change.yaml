nameReference: [{ kind: ConfigMap, fieldSpecs: [{ kind: ReloadPolicy, path: spec/change }] }]
