package features_test

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/pb"
)

func (p *pushFixture) personNotices(user string) []*pb.PersonNotice {
	return p.run(user, "Notices.ListPeople", "").(*pb.ListPersonNoticesResponse).Notices
}

// importNumbers imports n consecutive phone numbers, starting at first.
func (p *pushFixture) importNumbers(user string, first uint64, n int) {
	p.run(user, "Consents.Give", `purpose: "contacts" version: 1`)
	req := &pb.ImportContactsRequest{}
	for i := range uint64(n) {
		req.Contacts = append(req.Contacts, &pb.PhoneContact{PhoneNumber: fmt.Sprint("+", first+i), FirstName: "Zoe"})
	}
	p.runAsServer(user, req)
}

const zoesNumber = 4915100001000

func TestPersonNotices_EndWithTheRelationship(t *testing.T) {
	t.Parallel()
	type call [3]string // user, method, request
	const toAnn, toBob = `user_id: "ann"`, `user_id: "bob"`
	request := call{"ann", "Friends.SendRequest", toBob}
	follow := call{"ann", "Pages.Follow", toBob}
	for _, c := range []struct {
		phrase, undo string
		calls        []call
	}{
		{"Sent you a friend request", "Friends.Withdraw", []call{request}},
		{"Accepted your friend request", "Friends.Remove", []call{{"bob", "Friends.SendRequest", toAnn}, {"ann", "Friends.Accept", toBob}}},
		{"Added you as a friend", "Friends.Remove", []call{{"bob", "Friends.SetRules", "rule: AT_ONCE"}, request}},
		{"Started following you", "Pages.Unfollow", []call{{"bob", "Privacy.Set", "act: FOLLOW audience: EVERYBODY"}, follow}},
		{"Asked to follow you", "Pages.Unfollow", []call{{"bob", "Privacy.Set", "act: FOLLOW audience: FRIENDS"}, follow}},
	} {
		for _, end := range []call{{"ann", c.undo, toBob}, {"bob", "Privacy.Block", toAnn}, {"ann", "Accounts.Delete", toAnn}} {
			p := newPushFixture(t)
			when := c.phrase + ", " + end[1]
			run := func(calls ...call) {
				for _, one := range calls {
					p.run(one[0], one[1], "%s", one[2])
				}
			}
			run(c.calls...)
			p.want(when, "Ann Lee|"+c.phrase)
			run(end)
			p.want(when, "back")
			if left := p.personNotices("bob"); len(left) > 0 {
				t.Errorf("%s: the notices %v remain", when, left)
			}
			if end[1] == c.undo {
				run(c.calls...)
				p.want(when + ", repeated")
				run(end)
				p.WaitAndSettle(8 * 24 * time.Hour)
				run(c.calls...)
				p.want(when+", a week later", "Ann Lee|"+c.phrase)
			}
		}
	}
}

func TestPersonNotices_FollowPushSettings(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.run("bob", "Privacy.Block", `user_id: "eve"`)
	p.run("eve", "Friends.SendRequest", `user_id: "bob"`)
	p.run("eve", "Pages.Follow", `user_id: "bob"`)
	p.want("blocked")
	p.run("bob", "Push.SetSettings", "settings {muted_people: FRIEND_REQUEST}")
	p.run("cat", "Friends.SendRequest", `user_id: "bob"`)
	p.want("muted")
	if len(p.personNotices("bob")) != 1 {
		t.Errorf("got the notices %v, want cat's", p.personNotices("bob"))
	}
	p.run("bob", "Push.SetSettings", "settings {preview: NOTHING}")
	p.run("ann", "Friends.SendRequest", `user_id: "bob"`)
	if n := p.runAsServer("bob", &pb.ComposePushRequest{DeviceId: "phone"}).(*pb.ComposePushResponse).Notification; n.UserId != "" {
		t.Errorf("previews are off, but the notification is %v", n)
	}
	p.want("without previews", "|New message")
	p.run("bob", "Notices.MarkPeopleSeen", "")
	p.want("read", "back")
}

func TestPersonNotices_LimitedPerDay(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	for day := 1; day <= 2; day++ {
		for i := range 25 {
			p.run(fmt.Sprint("fan", 100*day+i), "Friends.SendRequest", `user_id: "bob"`)
			p.deliverAll()
		}
		if kept := len(p.personNotices("bob")); p.rung != 20*day || kept != 20 {
			t.Errorf("day %d: %d alerts and %d notices, want %d and 20", day, p.rung, kept, 20*day)
		}
		p.WaitAndSettle(25 * time.Hour)
		p.run("bob", "Devices.Connect", "")
	}
}

func TestPersonNotices_ContactJoinedOnlyIfDiscoverable(t *testing.T) {
	t.Parallel()
	for _, state := range []string{"discoverable", "hidden", "blocks", "blocked", "old account", "book deleted"} {
		p := newPushFixture(t)
		if state == "old account" {
			p.signIn(caller(1, "zoe"), 0)
			p.WaitAndSettle(31 * 24 * time.Hour)
			p.run("bob", "Devices.Connect", "")
		}
		p.importNumbers("bob", zoesNumber, 1)
		p.WaitAndSettle(13 * time.Hour) // The first retry finds no user, and bob stays offline.
		p.signIn(caller(1, "zoe"), zoesNumber)
		if state != "hidden" {
			p.run("zoe", "Privacy.Set", "act: FIND_BY_NUMBER audience: EVERYBODY")
		}
		switch state {
		case "blocks":
			p.run("zoe", "Privacy.Block", `user_id: "bob"`)
		case "blocked":
			p.run("bob", "Privacy.Block", `user_id: "zoe"`)
		case "book deleted":
			p.run("bob", "Contacts.Forget", "")
		}
		p.WaitAndSettle(13 * time.Hour)
		if state != "discoverable" {
			p.want(state)
			continue
		}
		p.want(state, "Zoe|Your contact has joined")
		p.run("zoe", "Accounts.Delete", `user_id: "zoe"`)
		p.want("erased", "back")
	}
}

func TestContacts_InvitationCounts(t *testing.T) {
	t.Parallel()
	numbers := 350 // More pages than an erasure otherwise takes.
	p := newPushFixture(t)
	p.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
	p.signIn(caller(1, "zoe"), zoesNumber) // She is hidden, so her number must look like the others.
	want := func(when string, count uint32) {
		t.Helper()
		got := map[uint32]int{}
		for req := (&pb.ListInvitableRequest{}); ; {
			page := p.runAsServer("bob", req).(*pb.ListInvitableResponse)
			for _, c := range page.Contacts {
				got[c.MinContacts]++
			}
			req.Cursor = page.Cursor
			if page.Cursor == "" {
				break
			}
		}
		if got[count] != numbers {
			t.Errorf("%s: contacts by count: %v, want %d with %d", when, got, numbers, count)
		}
	}
	for _, user := range []string{"bob", "ann", "cat", "cat"} {
		p.importNumbers(user, zoesNumber, numbers)
	}
	want("two others", 0)
	for _, end := range [][2]string{{"Contacts.Forget", ""}, {"Consents.Withdraw", `purpose: "contacts"`}, {"Accounts.Delete", `user_id: "eve"`}} {
		p.importNumbers("eve", zoesNumber, numbers)
		want("three others", 3)
		p.run("eve", end[0], "%s", end[1])
		want(end[0], 0)
	}
	numbers = 1
	p.run("bob", "Contacts.Forget", "")
	p.importNumbers("bob", zoesNumber, numbers)
	for i, count := range []uint32{3, 3, 3, 6, 6, 6, 6, 6, 11, 11} {
		p.importNumbers(fmt.Sprint("user", i), zoesNumber, numbers)
		want(fmt.Sprint(i+3, " others"), count)
	}
}
