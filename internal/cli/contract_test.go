package cli

import (
	"errors"
	"io"
	"path/filepath"
	"testing"

	"kith.example/actors/entity"
	"kith.example/storage"
)

func TestNewerContract_IsRefused(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.OpenDirect(t)
	must(t, s.DB.RaiseContract(entity.Contract+1))
	s.Close(t)
	restore := func(c RestoreCmd) func() error {
		c.Src = s.Dir
		c.Dest = filepath.Join(t.TempDir(), "restored")
		return func() error { return c.Execute(io.Discard, io.Discard) }
	}
	for name, run := range map[string]func() error{
		"server": func() error {
			_, err := tryStartServer(t, s.Dir)
			return err
		},
		"verify":              func() error { return (&VerifyCmd{Dir: s.Dir, Most: 10}).Execute(io.Discard, io.Discard) },
		"restore":             restore(RestoreCmd{}),
		"restore --no-verify": restore(RestoreCmd{NoVerify: true}),
		"restore --salvage":   restore(RestoreCmd{Salvage: true}),
	} {
		if err := run(); !errors.Is(err, storage.ErrNewer) {
			t.Errorf("%s: got %v, want ErrNewer", name, err)
		}
	}
}
