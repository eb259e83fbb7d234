package cli

import (
	"io"
	"os"

	"github.com/posener/complete"
	"github.com/willabides/kongplete"

	"kith.example/internal/server"
)

// CompletionCmd prints a shell completion script.
type CompletionCmd struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"Shell: bash, zsh or fish."`
}

// Help returns the detailed help for `kith completion`.
func (CompletionCmd) Help() string {
	return `Examples:

  source <(kith completion bash)                            # in ~/.bashrc
  source <(kith completion zsh)                             # in ~/.zshrc, after compinit
  kith completion fish > ~/.config/fish/completions/kith.fish

The script completes commands, flags and API method names.`
}

// Run implements `kith completion`.
func (c *CompletionCmd) Run() error {
	_, err := io.WriteString(os.Stdout, completions[c.Shell])
	return err
}

// completions maps each shell to a script that registers kith as its own completer. We avoid kongplete's
// installer because it supports only the login shell and disables file name completion.
var completions = map[string]string{
	"bash": "complete -o default -C kith kith\n",
	"zsh":  "autoload -U +X bashcompinit && bashcompinit\ncomplete -o default -C kith kith\n",
	"fish": "complete -c kith -a '(env COMP_LINE=(commandline -cp) kith)'\n",
}

// methodPredictor completes arguments tagged predictor:"method" with the names of public methods.
var methodPredictor = kongplete.WithPredictor("method", complete.PredictFunc(func(complete.Args) (names []string) {
	registry, err := server.Registry()
	if err != nil {
		return nil // The error is reported when the command runs.
	}
	for _, m := range registry.Methods() {
		if !m.Internal {
			names = append(names, m.Name)
		}
	}
	return names
}))
