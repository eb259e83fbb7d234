// Package command implements the command line of kith-load, the program that `kith load` runs.
package command

import (
	"cmp"
	"errors"
	"os"

	"github.com/alecthomas/kong"

	"kith.example/internal/cli"
	"kith.example/loadtest/exit"
)

// commandLine nests the commands under "load", so that help and shell completion show them as users type them.
type commandLine struct {
	Load LoadCmd `cmd:"" help:"Run load tests and verify message delivery."`

	Version kong.VersionFlag `help:"Print the version."`
}

// envServer names the server that --spawn starts. It overrides --kith.
const envServer = "KITH_LOAD_SERVER"

// kithPath is the value of envServer or --kith, or "" if neither is set.
var kithPath string

// Main runs `kith-load [--kith PATH] COMMAND [FLAGS]`, where PATH is the server that --spawn starts. On error, it
// exits the process with a code from package exit.
func Main() {
	args := os.Args[1:]
	if len(args) >= 2 && args[0] == "--kith" {
		kithPath = args[1]
		args = args[2:]
	}
	kithPath = cmp.Or(takeEnv(envServer), kithPath)
	cli.Run(new(commandLine), append([]string{"load"}, args...), func(err error) int { return int(exitCode(err)) })
}

// takeEnv returns an environment variable and unsets it, because the server rejects unknown KITH_* variables.
func takeEnv(name string) string {
	value := os.Getenv(name)
	_ = os.Unsetenv(name) // It cannot fail on Unix.
	return value
}

// kithProgram returns the path of the server's executable.
func kithProgram() (string, error) {
	if kithPath != "" {
		return kithPath, nil
	}
	return cli.FindProgram("kith")
}

// usage returns an error that exits with exit.Usage.
func usage(sentence string) error { return exit.With(exit.Usage, errors.New(sentence)) }

// exitCode returns the exit code for err. A specific code from package cli takes precedence.
func exitCode(err error) exit.Code {
	if code := exit.Code(cli.ExitCode(err)); code != exit.Wrong {
		return code
	}
	return exit.Of(err)
}
