package server_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"testing"
	"time"
)

func TestMeetups_CheckInCodeIsNotReusedAfterRestore(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	var tribe struct {
		ID json.Number `json:"conversation_id"`
	}
	var made struct{ Seq uint64 }
	s.MustCall(t, "ann", "Tribes.Create", `{"request_id":"1","name":"Paddlers","visibility":"PUBLIC"}`, &tribe)
	for _, user := range []string{"bob", "cat"} {
		s.MustCall(t, user, "Groups.Join", fmt.Sprintf(`{"conversation_id":%s}`, tribe.ID), new(json.RawMessage))
	}
	in := func(d time.Duration) string { return time.Now().UTC().Add(d).Format("2006-01-02T15:04") }
	s.MustCall(t, "ann", "Meetups.Create",
		fmt.Sprintf(`{"conversation_id":%s,"title":"Trip","zone":"UTC","starts":%q,"ends":%q}`, tribe.ID,
			in(time.Hour/2), in(time.Hour)), &made)
	backup, _ := s.backUp(t, "before")
	data := s.newDataDirWithKeys(t)
	meetup := fmt.Sprintf(`"conversation_id":%s,"seq":%d`, tribe.ID, made.Seq)
	must(t, restore(backup, data))
	codeOf := func(s *testServer, user string) string {
		s.MustCall(t, user, "Meetups.Answer", `{`+meetup+`,"state":"GOING"}`, new(json.RawMessage))
		out, err := s.Call(user, "Meetups.Get", `{`+meetup+`}`)
		must(t, err)
		return regexp.MustCompile(`"code":"[^"]+"`).FindString(out)
	}
	if bobs, cats := codeOf(s, "bob"), codeOf(startServer(t, data), "cat"); bobs == cats {
		t.Errorf("both have %s", bobs)
	}
}
