package httpapi

import (
	"net/http"
	"testing"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/ratelimit"
)

// Whoever has the address of a calendar must not use up the requests of its owner, who could then not even close it.
func TestCalendars_ShareSeparateRateLimit(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	fx.mu.Lock()
	ratelimit.RequestsPerMinute.Set(&fx.policy, 60)
	ratelimit.RequestBurst.Set(&fx.policy, 5)
	fx.mu.Unlock()
	do(t, fx.request(t, "Messages.Send", hello))
	owner := fx.node.asked("Messages.Send")[0].Caller
	fx.node.answers(func(c *entity.Call, done func(entity.Result)) {
		switch c.Req.(type) {
		case *pb.CalendarOwnerRequest:
			done(entity.Result{Reply: &pb.CalendarOwnerResponse{UserId: owner.User}})
		case *pb.ReadCalendarRequest:
			done(entity.Result{Reply: &pb.ReadCalendarResponse{}, Rows: 100_000})
		default:
			ordinary(c, done)
		}
	})
	for tribe, want := range []int{http.StatusOK, http.StatusTooManyRequests} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+fx.addr+conversation.CalendarAddress{Owner: owner.Ref(), Tribe: uint64(tribe)}.Path(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if resp, body := do(t, req); resp.StatusCode != want {
			t.Errorf("calendar %d: status = %d, want %d: %s", tribe, resp.StatusCode, want, body)
		}
	}
	if resp, body := do(t, fx.request(t, "Messages.Send", hello)); resp.StatusCode != http.StatusOK {
		t.Errorf("the owner gets %d, want 200: %s", resp.StatusCode, body)
	}
}
