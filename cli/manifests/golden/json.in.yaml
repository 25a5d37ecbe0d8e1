{"apiVersion": "fleetreload.dev/v1alpha1", "kind": "ReloadPolicy", "metadata": {"name": "web"},
 "spec": {"sources": [{"configMap": {"name": "web-config"}}], "targets": {"selector": {"matchLabels": {"app": "web"}}},
          "handle": {"http": {"port": 8080, "path": "/-/reload"}}}}
---
{
  "apiVersion": "apps/v1",
  "kind": "StatefulSet",
  "metadata": {"name": "web"},
  "spec": {
    "template": {
      "metadata": {"labels": {"app": "web"}},
      "spec": {
        "containers": [
          {"name": "app", "image": "app", "volumeMounts": [{"name": "conf", "mountPath": "/etc/app"}]}
        ],
        "volumes": [
          {"name": "conf", "configMap": {"name": "web-config"}}
        ]
      }
    }
  }
}
