package command

import (
	"fmt"
	"strings"
	"testing"

	"kith.example/loadtest"
	"kith.example/loadtest/exit"
)

func TestLoadDirect_EncryptedAcknowledgesDelivery(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.policy.encrypt_directs=true")
	if code := runLoadCommand(t,
		"direct --encrypted --users 2 --inflight 1 --warmup 0s --duration 1s --addr %s --internal %s --data-dir %s --set tenants.demo.profile=bench",
		s.WebSocketAddr(), s.InternalPort.Addr(), s.Dir); code != exit.Held {
		t.Fatalf("the exit code is %d, want 0", code)
	}
	var direct struct {
		ID uint64 `json:"conversation_id"`
	}
	s.MustCall(t, loadtest.UserName(0), "Directs.Open", `{"user_id":"`+loadtest.UserName(1)+`"}`, &direct)
	history, err := s.Call(loadtest.UserName(0), "Messages.History", fmt.Sprintf(`{"conversation_id":%d,"after":0,"limit":1}`, direct.ID))
	if err != nil || !strings.Contains(history, `"commitment"`) || strings.Contains(history, `"ciphertext"`) {
		t.Errorf("the first message is %s, %v; want it erased after delivery", history, err)
	}
}
