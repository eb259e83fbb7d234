package calendars

import (
	"net/http"
	"testing"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi/httpapitest"
)

// Requests to a calendar's URL must not exhaust its owner's rate limit, or the owner could not revoke the URL.
func TestCalendars_ShareSeparateRateLimit(t *testing.T) {
	t.Parallel()
	s := httpapitest.Start(t, (&Service{ClientURL: func(entity.Tenant) string { return "" }}).Mount)
	owner := httpapitest.Caller("ann")
	s.Answer(func(c *entity.Call) entity.Result {
		switch c.Req.(type) {
		case *pb.CalendarOwnerRequest:
			return entity.Result{Reply: &pb.CalendarOwnerResponse{UserId: owner.User}}
		case *pb.ReadCalendarRequest:
			return entity.Result{Reply: &pb.ReadCalendarResponse{}, Rows: 1_000_000}
		}
		return entity.Result{Reply: &pb.SendResponse{}}
	})
	for tribe, want := range []int{http.StatusOK, http.StatusTooManyRequests} {
		path := conversation.CalendarAddress{Owner: owner.Ref(), Tribe: uint64(tribe)}.Path()
		if got := s.Do(t, http.MethodGet, path, "").StatusCode; got != want {
			t.Errorf("calendar %d: status = %d, want %d", tribe, got, want)
		}
	}
	resp := s.Do(
		t, http.MethodPost, "/v1/Messages.Send", `{"conversation_id":5,"request_id":"a"}`,
		"Authorization", "Bearer ann", "Content-Type", "application/json",
	)
	if resp.StatusCode != http.StatusOK {
		t.Errorf("the owner gets %d, want 200", resp.StatusCode)
	}
}
