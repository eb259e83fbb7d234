package clients

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
)

// A step that asks another entity runs again after the answer. So a join must recheck the link's remaining uses, which
// another join may have taken in the meantime.
func TestInviteLink_ConcurrentJoinsRespectLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := start(t) // The guests would use all connections of the shared server.
	names := []string{"owner"}
	for i := range 1000 {
		names = append(names, fmt.Sprint("guest", i))
	}
	all := s.people(plain, names...)
	owner := all[0]
	tribe := owner.post(t, "Tribes.Create", object{"request_id": "found", "name": "The " + owner.id}).number(t, "conversation_id")
	made := owner.post(t, "Groups.CreateLink", object{"conversation_id": tribe, "max_uses": 1})
	join := object{"conversation_id": tribe, "link": made["link"].(map[string]any)["token"]}
	var wg sync.WaitGroup
	const tries = 100
	var in, out atomic.Int32
	begin := make(chan struct{})
	for _, guest := range all[1:] {
		token := guest.token(t, "phone")
		wg.Go(func() {
			<-begin
			for range tries { // Retry while the server is overloaded.
				var no *refusal
				if _, err := s.post(token, "Groups.Join", join, asJSON); err == nil {
					in.Add(1)
					return
				} else if errors.As(err, &no) && no.Code == "not_found" {
					out.Add(1)
					return
				}
			}
		})
	}
	close(begin)
	wg.Wait()
	if members := owner.post(t, "Groups.Get", object{"conversation_id": tribe}).number(t, "members"); in.Load() != 1 || out.Load() != 999 || members != 2 {
		t.Errorf("%d were let in, %d were not, and the tribe has %d members; want 1, 999 and 2", in.Load(), out.Load(), members)
	}
}
