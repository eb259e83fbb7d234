package features_test

import (
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestReserve_IsSkippedIfTheCommandWillBeRefused(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	call, refused := s.Registry.NewInternalCall(s.SignUp("ann"), &pb.AdmitEncryptedFileRequest{Id: "a1", Bytes: 1, DeleteToken: "token"})
	if refused != nil {
		t.Fatal(refused)
	}
	for name, c := range map[string]struct {
		env      entity.Env
		reserves bool
	}{
		"within budget": {reserves: true},
		"over budget":   {env: entity.Env{Allowance: entity.Allowance{WriteErr: entity.ErrServerOverloaded}}},
		"backlogged":    {env: entity.Env{Backlogged: true}},
	} {
		c.env.Now = s.Now()
		c.env.Policy = s.Policy()
		memory := entity.NewMemory(call.To, func() (entity.Reader, func()) { return s.Rows(), func() {} })
		out := memory.Step(s.Registry, call, c.env)
		if (len(out.Asks) > 0) != c.reserves || (out.Err == nil) != c.reserves {
			t.Errorf("%s: %d reservations and the error %v", name, len(out.Asks), out.Err)
		}
	}
}
