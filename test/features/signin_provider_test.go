package features_test

import (
	"testing"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestSessionAge_StopsPushesAndCalendars(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	signIn := func(id int) {
		p.run("bob/laptop", "Logins.SignInDevice", `first {id: %d credential {method: PROVIDER name: "+bob"} assertion {at: %d max_age_seconds: 3600}}`,
			id, p.Now().UnixMilli())
		p.deliverAll()
	}
	p.run("bob", "Calendars.Open", `request_id: "1"`)
	feed, _ := conversation.ParseCalendarPath(p.run("bob", "Calendars.List", "").(*pb.ListCalendarsResponse).Calendars[0].Path)
	p.run("bob", "Logins.StoreCredential", `proved {id: 1 credential {method: PROVIDER name: "+bob"}}`)
	wantAccess := func(when string, want bool) {
		t.Helper()
		p.say("ann", p.direct, when)
		if got := p.deliver(p.dueDevices()); len(got) > 0 != want {
			t.Errorf("%s: pushed %q", when, got)
		}
		if got := p.runAsServer("bob", &pb.ComposePushRequest{DeviceId: "phone", Mailbox: true}).(*pb.ComposePushResponse); got.Address != nil != want {
			t.Errorf("%s: the push for a secret chat is %v", when, got)
		}
		call, refusal := p.Registry.NewInternalCall(entity.Caller{Tenant: 1}, &pb.CalendarOwnerRequest{User: feed.Owner.ID, Proof: feed.Secret[:]})
		if refusal != nil {
			t.Fatal(refusal)
		}
		if out, err := p.Call(call); err != nil || out.Err == nil != want {
			t.Errorf("%s: the calendar feed returned %v, %v", when, out.Err, err)
		}
	}
	signIn(2)
	wantAccess("within the age", true)
	if err := p.Advance(time.Hour); err != nil {
		t.Fatal(err)
	}
	wantAccess("after the age", false)
	signIn(3)
	wantAccess("after a new sign-in", true)
}
