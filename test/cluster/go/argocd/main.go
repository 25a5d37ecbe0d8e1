// The three controllers of Argo CD, unchanged, in one program: `argocd controller|repo-server|applicationset [FLAG...]`.
// Argo CD's own main also holds its API server, CLI and notifications. The tests need none of these, and they take minutes to build.
package main

import (
	"os"

	controller "github.com/argoproj/argo-cd/v3/cmd/argocd-application-controller/commands"
	applicationset "github.com/argoproj/argo-cd/v3/cmd/argocd-applicationset-controller/commands"
	reposerver "github.com/argoproj/argo-cd/v3/cmd/argocd-repo-server/commands"
	"github.com/spf13/cobra"
)

func main() {
	commands := map[string]func() *cobra.Command{"controller": controller.NewCommand, "repo-server": reposerver.NewCommand, "applicationset": applicationset.NewCommand}
	command := commands[os.Args[1]]()
	command.SetArgs(os.Args[2:])
	if command.Execute() != nil {
		os.Exit(1)
	}
}
