package sim

import (
	"fmt"
	"strings"

	"github.com/cockroachdb/datadriven"

	"kith/actors/policy"
)

// Do runs one directive of a script, and returns its output. line is the directive's first line, and input is its
// request. See [RunScripts] for the syntax.
func (s *Server) Do(line, input string) (string, error) {
	cmd, args, err := datadriven.ParseLine(line)
	if err != nil {
		return "", err
	}
	return s.do(&datadriven.TestData{Cmd: cmd, CmdArgs: args, Input: input})
}

// Policy returns the policy of all tenants. Changes to it apply to later calls.
func (s *Server) Policy() *policy.Policy { return s.policy }

// Override applies a setting such as "message_ttl=24h" to p, without validating its range.
func Override(p *policy.Policy, setting string) error {
	name, text, _ := strings.Cut(setting, "=")
	key := policy.KeyOf(name)
	if key == nil {
		return fmt.Errorf("unknown policy key %s", name)
	}
	value, err := policyValue(key.Value(p), text)
	if err != nil {
		return fmt.Errorf("policy key %s: %w", name, err)
	}
	key.Set(p, value)
	return nil
}
