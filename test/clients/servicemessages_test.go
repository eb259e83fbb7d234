package clients

import (
	"flag"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

var noticeUsers = flag.Int("notice-users", 600, "the number of recipients in TestServiceMessages_SurviveKill")

// maxDeliveries limits the attempts to kill the server during a delivery.
const maxDeliveries = 5

func TestServiceMessages_SurviveKill(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	users := *noticeUsers
	s := start(t)
	must(t, s.stop())
	s.more = fmt.Sprintf("[tenants.other.policy]\nquery_asks = %d\n", min(max(200, users/4), 4000)) // Forces several batches.
	must(t, s.run())
	key := s.createKey(t, other, "read,users,system")
	forEachUser(t, users, func(id string) error {
		_, err := s.post(key, "Users.Create", object{"user_id": id}, asJSON)
		return err
	})

	began := time.Now()
	var sent, progress object
	messages := 0
	for progress == nil || progress["state"] == "DONE" { // If a delivery ends between two polls, interrupt the next one.
		if messages == maxDeliveries {
			t.Fatalf("%d deliveries finished before the server could be killed", messages)
		}
		var err error
		sent, err = s.post(key, "ServiceMessages.Send", object{
			"category": "SECURITY",
			"audience": object{"everyone": true},
			"title":    "Notice",
			"text":     "Read me.",
		}, asJSON)
		must(t, err)
		messages++
		progress = object{}
		for progress.number(t, "recipients") < uint64(users/4) {
			progress = s.awaitBatch(t, key, sent, progress)
		}
	}
	must(t, s.kill())
	t.Logf("killed the server after %v recipients", progress["recipients"])
	must(t, s.run())
	for progress["state"] != "DONE" {
		progress = s.awaitBatch(t, key, sent, progress)
	}
	until(t, func() error {
		if n := s.metric(t, "kith_host_tells_pending", ""); n > 0 {
			return fmt.Errorf("%v tells are undelivered", n)
		}
		return nil
	})
	t.Logf("delivered to %d users in %v", users, time.Since(began).Round(time.Second))

	if got := progress.number(t, "recipients"); got != uint64(users) {
		t.Errorf("recipients = %d, want %d", got, users)
	}
	forEachUser(t, users, func(id string) error {
		list, err := s.postBytes(key, "Dialogs.List", []byte("{}"), asJSON, http.Header{"Kith-User": {id}})
		if all := list.list("dialogs"); err == nil && (len(all) != 1 || fmt.Sprint(all[0].at("state", "unread")) != fmt.Sprint(messages)) {
			return fmt.Errorf("dialogs = %v, want one with %d unread messages", all, messages)
		}
		return err
	})
}

// awaitBatch returns a service message once its progress differs from before.
func (s *server) awaitBatch(t *testing.T, key string, get, before object) (now object) {
	t.Helper()
	until(t, func() error {
		reply, err := s.post(key, "ServiceMessages.Get", get, asJSON)
		now, _ = reply["message"].(map[string]any)
		if err == nil && now["recipients"] == before["recipients"] && now["state"] == before["state"] {
			return fmt.Errorf("the delivery is stuck at %v", now)
		}
		return err
	})
	return now
}

func (s *server) createKey(t *testing.T, tenant, scopes string) string {
	t.Helper()
	cmd := exec.Command(program, "key", "create", "test", "--config", filepath.Join(s.dir, "kith.toml"), "--tenant", tenant, "--scope", scopes)
	cmd.Env = environment()
	out, err := cmd.Output()
	must(t, err)
	return strings.TrimSpace(string(out))
}

// forEachUser calls do concurrently with n user IDs. It retries calls that backpressure rejects.
func forEachUser(t *testing.T, n int, do func(id string) error) {
	const workers = 8
	var running sync.WaitGroup
	for w := range workers {
		running.Go(func() {
			for i := w; i < n && !t.Failed(); i += workers {
				id := fmt.Sprint("user-", i)
				err := do(id)
				for end := time.Now().Add(waitTimeout); (isRefusal(err, "overloaded") || isRefusal(err, "exhausted")) && time.Now().Before(end); {
					err = do(id)
				}
				if err != nil {
					t.Errorf("%s: %v", id, err)
				}
			}
		})
	}
	running.Wait()
	if t.Failed() {
		t.FailNow()
	}
}
