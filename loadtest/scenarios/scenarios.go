// Package scenarios parses scenario files and embeds the built-in ones. direct.toml documents the
// format.
//
// A scenario names a load and gives values for its flags. Parameters are defined only as flags, so
// this package does not know the keys.
package scenarios

import (
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"kith/loadtest/exit"
)

//go:embed *.toml
var builtIn embed.FS

// maxBytes bounds a file. The longest one that is built in has 2 KB.
const maxBytes = 64 << 10

// A Scenario is a load with its parameters, and what must hold.
type Scenario struct {
	Name   string // of a built-in one, or the path of its file
	Text   []byte
	Load   string            // the command, such as "direct"
	About  string            // a sentence; may be empty
	Values map[string]string // by the name of a flag, as on a command line
}

// Names returns those of the built-in scenarios, in the order of the alphabet.
func Names() (names []string) {
	files, _ := fs.Glob(builtIn, "*.toml") // The pattern is valid.
	for _, file := range files {
		names = append(names, strings.TrimSuffix(file, ".toml"))
	}
	return names
}

// Read returns the built-in scenario with a name, or else that in a file. Its errors have the code exit.Usage.
func Read(name string) (*Scenario, error) {
	text, err := builtIn.ReadFile(name + ".toml")
	if err != nil {
		text, err = readFile(name)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, exit.Errorf(exit.Usage, "%s is neither a file nor one of the built-in scenarios: %s", name, strings.Join(Names(), ", "))
	}
	s := &Scenario{Name: name, Text: text, Values: map[string]string{}}
	if err == nil {
		err = s.parse()
	}
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "scenario %s: %w", name, err)
	}
	return s, nil
}

func readFile(name string) (text []byte, err error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if text, err = io.ReadAll(io.LimitReader(f, maxBytes+1)); len(text) > maxBytes {
		return nil, fmt.Errorf("it has more than %d bytes", maxBytes)
	}
	return text, err
}

func (s *Scenario) parse() error {
	var values map[string]any
	if err := toml.Unmarshal(s.Text, &values); err != nil {
		if at, ok := errors.AsType[*toml.DecodeError](err); ok {
			line, _ := at.Position()
			return fmt.Errorf(`line %d is not valid (%w); durations and sizes need quotes, as in duration = "10s"`, line, err)
		}
		return err
	}
	for key, value := range values {
		switch value.(type) {
		case string, int64, float64, bool:
			s.Values[key] = fmt.Sprint(value)
		default:
			return fmt.Errorf("%s must be a number, a text in quotes, true or false; a scenario has no tables or lists", key)
		}
	}
	s.Load, s.About = s.Values["load"], s.Values["about"]
	delete(s.Values, "load")
	delete(s.Values, "about")
	if s.Load == "" {
		return errors.New(`it does not say which load it is, as in load = "direct"`)
	}
	return nil
}
