// Istio's injection webhook, without the rest of istiod.
// Usage: istio-injector ADDRESS CERTIFICATE KEY CONFIG VALUES. The last two are the keys of the ConfigMap istio-sidecar-injector.
package main

import (
	"log"
	"net/http"
	"os"

	"istio.io/istio/pilot/pkg/features"
	"istio.io/istio/pilot/pkg/model"
	"istio.io/istio/pkg/config/mesh"
	"istio.io/istio/pkg/config/mesh/meshwatcher"
	"istio.io/istio/pkg/kube/inject"
)

func main() {
	watcher, err := inject.NewFileWatcher(os.Args[4], os.Args[5])
	if err != nil {
		log.Fatal(err)
	}
	// With native sidecars on, the constructor wants a client that watches nodes.
	features.EnableNativeSidecars = features.NativeSidecarModeDisabled
	env := &model.Environment{Watcher: meshwatcher.NewTestWatcher(mesh.DefaultMeshConfig())}
	mux := http.NewServeMux()
	if _, err := inject.NewWebhook(inject.WebhookParameters{Watcher: watcher, Env: env, Mux: mux}); err != nil {
		log.Fatal(err)
	}
	features.EnableNativeSidecars = features.NativeSidecarModeEnabled
	log.Fatal(http.ListenAndServeTLS(os.Args[1], os.Args[2], os.Args[3], mux))
}
