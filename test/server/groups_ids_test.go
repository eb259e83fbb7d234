package server_test

import (
	"testing"

	"kith.example/actors/entity"
)

// Any user who knows an open group's ID can join the group.
func TestGroups_IDsAreUnpredictable(t *testing.T) {
	t.Parallel()
	create := func(s *testServer) uint64 {
		var made struct {
			ID uint64 `json:"conversation_id"`
		}
		s.MustCall(t, "ann", "Groups.Create", `{"request_id":"hello","name":"open","join_rule":"OPEN"}`, &made)
		return made.ID
	}
	dir := t.TempDir()
	s := startServer(t, dir)
	number, _ := s.Host.Tenant("demo")
	id := create(s)
	if guess := (entity.Secret{}).CreatedNumber(number, "ann", "cli", "hello"); id == guess {
		t.Errorf("its id is %d, which everybody can compute", id)
	}
	if again := create(s); again != id {
		t.Errorf("a retry finds %d, want %d", again, id)
	}
	if elsewhere := create(startServer(t, t.TempDir())); elsewhere == id {
		t.Errorf("another store gives it the same id, %d", id)
	}
	direct := s.OpenDirect(t)
	s.Close(t)
	s = startServer(t, dir)
	if again := create(s); again != id {
		t.Errorf("a retry after a restart finds %d, want %d", again, id)
	}
	if again := s.OpenDirect(t); again != direct {
		t.Errorf("the direct of ann and bob is %s after a restart, want %s", again, direct)
	}
}
