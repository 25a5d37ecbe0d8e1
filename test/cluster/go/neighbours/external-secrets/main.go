// Runs the ExternalSecret controller of External Secrets. Its only provider reads the values from the SecretStore itself.
package main

import (
	"log"

	v1 "github.com/external-secrets/external-secrets/apis/externalsecrets/v1"
	generators "github.com/external-secrets/external-secrets/apis/generators/v1alpha1"
	"github.com/external-secrets/external-secrets/pkg/controllers/externalsecret"
	"github.com/external-secrets/external-secrets/pkg/controllers/externalsecret/esmetrics"
	"github.com/external-secrets/external-secrets/pkg/controllers/metrics"
	_ "github.com/external-secrets/external-secrets/pkg/provider/fake"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

func main() {
	ctrl.SetLogger(klog.Background())
	metrics.SetUpLabelNames(false)
	esmetrics.SetUpMetrics()
	check(v1.AddToScheme(scheme.Scheme))
	check(generators.AddToScheme(scheme.Scheme))

	config := ctrl.GetConfigOrDie()
	manager, err := ctrl.NewManager(config, ctrl.Options{Metrics: server.Options{BindAddress: "0"}})
	check(err)
	client := manager.GetClient()
	reconciler := externalsecret.Reconciler{Client: client, SecretClient: client, Log: ctrl.Log, Scheme: scheme.Scheme, RestConfig: config}
	check(reconciler.SetupWithManager(manager, controller.Options{}))
	check(manager.Start(ctrl.SetupSignalHandler()))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
