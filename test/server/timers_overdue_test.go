package server_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestTimers_OverdueRunBeforeServing(t *testing.T) {
	t.Parallel()
	const life = time.Minute
	// With these settings, one Step deletes 100 messages, so this test's messages need two Steps.
	settings := []string{"tenants.demo.policy.auto_delete_step=1s", "tenants.demo.policy.step_reads=2000"}
	s := startServer(t, t.TempDir(), settings...)
	chat := s.OpenDirect(t)
	var group struct {
		ID json.Number `json:"conversation_id"`
	}
	s.MustCall(t, "bob", "Groups.Create", `{"name":"copies"}`, &group)
	s.MustCall(t, "ann", "Timers.SetAutoDelete", fmt.Sprintf(`{"conversation_id":%s,"seconds":%d}`, chat, life/time.Second), new(any))
	seq := fmt.Sprint(s.SendText(t, "ann", chat, "tulips"))
	const forward = `{"conversation_id":%s,"to_conversation_id":%s,"seqs":[%s]}`
	s.MustCall(t, "bob", "Messages.Forward", fmt.Sprintf(forward, chat, group.ID, seq), new(any))
	s.MustCall(t, "ann", "Messages.Forward", fmt.Sprintf(forward, chat, chat, seq+strings.Repeat(","+seq, 99)), new(any))
	s.SendText(t, "ann", chat, "more tulips")
	s.Close(t)
	s = startServerLater(t, s.Dir, life, settings...)
	for _, id := range []json.Number{chat, group.ID} {
		if got, err := s.Call("bob", "Messages.History", `{"conversation_id":`+id.String()+`,"limit":1}`); err != nil || strings.Contains(got, "tulips") {
			t.Errorf("bob reads %s: %v", got, err)
		}
	}
}
