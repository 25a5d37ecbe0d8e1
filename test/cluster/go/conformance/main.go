// Kubernetes' end-to-end tests of sig-apps, unchanged, with the flags of e2e.test and two more.
// test/conformance runs this program.
package main

import (
	"context"
	"flag"
	"os"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	v1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	_ "k8s.io/kubernetes/test/e2e/apps"
	"k8s.io/kubernetes/test/e2e/framework"
	"k8s.io/kubernetes/test/e2e/framework/kubectl"
)

var (
	testID  = flag.String("test-id", "", "the value of the label `conformance` on each test namespace")
	objects = flag.String("objects", "", "YAML files to create in each test namespace, separated by commas")
)

func createNamespace(ctx context.Context, name string, client kubernetes.Interface, labels map[string]string) (*v1.Namespace, error) {
	labels["fleetreload.dev/protect"] = "true"
	labels["conformance"] = *testID
	namespace, err := framework.CreateTestingNS(ctx, name, client, labels)
	if err == nil {
		_, err = kubectl.RunKubectl(namespace.Name, "create", "--validate=false", "--filename", *objects)
	}
	return namespace, err
}

type exitOnFailure struct{}

func (exitOnFailure) Fail() { os.Exit(1) }

func main() {
	framework.RegisterCommonFlags(flag.CommandLine)
	framework.RegisterClusterFlags(flag.CommandLine)
	flag.Parse()
	framework.AfterReadingAllFlags(&framework.TestContext)
	framework.TestContext.CreateTestingNS = createNamespace
	gomega.RegisterFailHandler(framework.Fail)
	suite, reporter := framework.CreateGinkgoConfig()
	ginkgo.RunSpecs(exitOnFailure{}, "sig-apps", suite, reporter)
}
