package export_test

import (
	"bytes"
	"io"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/internal/export"
)

// badBlock is a Reader that fails on any row that contains text.
type badBlock struct {
	entity.Reader
	text string
}

func (b badBlock) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	bad := false
	err := b.Reader.Scan(lower, upper, reverse, func(key, val []byte) bool {
		bad = bytes.Contains(val, []byte(b.text))
		return !bad && yield(key, val)
	})
	if bad {
		return &entity.Error{Code: entity.Damaged, Msg: "a block is damaged"}
	}
	return err
}

func (b badBlock) Get(key []byte) ([]byte, bool, error) {
	val, ok, err := b.Reader.Get(key)
	if bytes.Contains(val, []byte(b.text)) {
		return nil, false, &entity.Error{Code: entity.Damaged, Msg: "a block is damaged"}
	}
	return val, ok, err
}

func TestExport_ReportsCorruptRows(t *testing.T) {
	s := newTestServer(t)
	team := do[*pb.CreateGroupResponse](s, "ann", "Groups.Create", &pb.CreateGroupRequest{Name: "team"}).ConversationId
	for _, text := range []string{"one", "tulips", "three", "four"} {
		s.say("ann", team, text)
	}
	s.wantDamage("tulips")
}

func TestExport_ReportsCorruptTribeDescription(t *testing.T) {
	s := newTestServer(t)
	do[*pb.CreateTribeResponse](s, "ann", "Tribes.Create", &pb.CreateTribeRequest{Name: "Harbour", Rules: "tulips"})
	s.wantDamage("tulips")
}

// wantDamage checks that ann's export fails if the rows that contain text are unreadable.
func (s *testServer) wantDamage(text string) {
	s.t.Helper()
	pol, _ := policy.Profile("dev")
	err := export.Archive{Who: person("ann"), Language: "en", Source: func(look func(*entity.View)) error {
		if out := s.reg.WithView(badBlock{s.Rows(), text}, person("ann"), entity.Env{Now: s.Now(), Policy: &pol}, look); out.Err != nil {
			return out.Err
		}
		return nil
	}}.Write(io.Discard)
	if err == nil {
		s.t.Error("the copy is written without an error, want the damage")
	}
}
