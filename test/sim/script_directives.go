package sim

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cockroachdb/datadriven"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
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

// Fork returns an independent server with the same rows, time and policy. s must have a single store.
func (s *Server) Fork() *Server {
	fork := NewServer(s.reg)
	fork.SetPolicy(*s.policy)
	fork.now = s.now
	fork.Tamper = s.Tamper
	fork.stores[0].rows = s.Rows().Clone()
	fork.stores[0].revision = s.stores[0].revision
	return fork
}

// Sweep sweeps an entity, as a server does after a policy change.
func (s *Server) Sweep(ref entity.Ref) error {
	out, err := s.step("sweep", ref, func(m *entity.Memory) entity.Outcome { return m.Sweep(s.reg, s.env()) })
	s.tells = append(s.tells, out.Tells...)
	return errors.Join(err, s.deliver(), s.fireTimers())
}

// RunUntil advances the clock to end. Unlike Advance, it fires each timer at its own time.
func (s *Server) RunUntil(end time.Time) error {
	defer s.print.Reset()
	for {
		now := s.now
		s.now = end
		d, ok, err := s.due()
		if err != nil || !ok {
			return err
		}
		s.now = now
		if err := s.Advance(max(0, time.UnixMilli(d.At).Sub(now))); err != nil {
			return err
		}
	}
}

// RunInUse is like RunUntil, but no account is deleted for inactivity. Each one is used as soon as it is warned.
func (s *Server) RunInUse(end time.Time) error {
	const step = 7 * 24 * time.Hour // less than the time from the first warning to the deletion
	for at := s.now; at.Before(end); {
		at = at.Add(min(step, end.Sub(at)))
		if err := errors.Join(s.RunUntil(at), s.useWarnedAccounts()); err != nil {
			return err
		}
	}
	return nil
}

func (s *Server) useWarnedAccounts() error {
	var warned []entity.Caller
	err := s.Rows().Scan(nil, nil, false, func(key, val []byte) bool {
		var account pb.Account
		if table, _ := s.reg.TableOf(key); table == "Account" && account.UnmarshalVT(val) == nil && account.IdleSince != 0 {
			warned = append(warned, entity.UserCaller(entity.RefOfKey(key).Tenant, account.UserId, ""))
		}
		return true
	})
	for _, caller := range warned {
		_, failed := s.Call(&entity.Call{Method: s.reg.ByName("Accounts.RecordUse"), To: caller.Ref(), Caller: caller, Req: &pb.RecordUseRequest{}})
		err = errors.Join(err, failed)
	}
	return err
}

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
