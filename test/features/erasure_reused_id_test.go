package features_test

import (
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// An app may assign an erased user's ID to a new user, who must not inherit any relationships.

// reuseID erases a user and signs up a new user with the same ID.
func (s *server) reuseID(c entity.Caller) {
	s.T.Helper()
	s.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
	s.DeleteAccount(c)
	s.WaitAndSettle(31 * 24 * time.Hour)
	if out := s.CallInternal(c, "Devices.Connect", &pb.ConnectDeviceRequest{IssuedAt: s.Now().Unix(), PhoneNumber: bobsNumber}); out.Err != nil {
		s.T.Fatal(out.Err)
	}
}

const bobsNumber = 15550000001

func TestErasure_SuccessorIsNoContactOrException(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	cid := s.SignUp("cid")
	do[*pb.SaveContactResponse](s, ann, "Contacts.Save", &pb.SaveContactRequest{UserId: "bob", FirstName: "Grandpa"})
	do[*pb.SaveContactResponse](s, cid, "Contacts.Save", &pb.SaveContactRequest{UserId: "bob", FirstName: "Grandpa"})
	do[*pb.SetPrivacyExceptionResponse](s, cid, "Privacy.SetException", &pb.SetPrivacyExceptionRequest{
		Act:     pb.PrivacyAction_SEND_MESSAGE,
		UserIds: []string{"bob"},
		Rule:    pb.SetPrivacyExceptionRequest_ALLOWED,
	})
	do[*pb.RemoveContactResponse](s, cid, "Contacts.Remove", &pb.RemoveContactRequest{UserId: "bob"})
	s.reuseID(bob)
	for _, other := range []entity.Caller{ann, cid} {
		if s.card(bob, other, 0).MayWrite {
			t.Errorf("the next bob may write to %s", other.User)
		}
	}
	if s.CountRowsWith("Grandpa") > 0 {
		t.Error("the name that ann gave the erased person is still stored")
	}
}

func TestErasure_SuccessorNeedsMessageRequest(t *testing.T) {
	t.Parallel()
	for rule, want := range map[pb.Audience]int{pb.Audience_ACQUAINTED: 1, pb.Audience_NOBODY: 0} {
		s := newServer(t)
		ann, bob := s.SignUp("ann"), s.SignUp("bob")
		chat := s.OpenDirect(ann, bob)
		do[*pb.SetPrivacyResponse](s, ann, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEND_MESSAGE, Audience: rule})
		s.reuseID(bob)
		if s.dialogs(ann)[0].Peer == "bob" {
			t.Error("the old chat has the name of the next bob")
		}
		do[*pb.OpenDirectResponse](s, bob, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"})
		s.Send(bob, chat, "it is me")
		requests, _ := s.listAllDialogs(ann, &pb.ListDialogsRequest{Requests: true})
		if len(requests) != want || len(s.texts(ann, chat)) != want || s.card(bob, ann, chat).MayInvite {
			t.Errorf("%s: ann has %d requests and reads %q; bob sees %v", rule, len(requests), s.texts(ann, chat), s.card(bob, ann, chat))
		}
		s.OpenDirect(ann, bob)
		if s.dialogs(ann)[0].Peer != "bob" || !s.card(bob, ann, 0).MayInvite {
			t.Errorf("%s: after ann has opened the chat, it is %v", rule, s.dialogs(ann))
		}
	}
}

func TestErasure_AddressBookNeedsNewImport(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("found_by_number", true)
	ann := s.SignUp("ann")
	bob := caller(1, "bob")
	contacts := func() []*pb.SavedContact {
		s.WaitAndSettle(24 * time.Hour)
		s.signIn(ann, 0)
		return do[*pb.ListContactsResponse](s, ann, "Contacts.List", &pb.ListContactsRequest{}).Contacts
	}
	s.signIn(bob, bobsNumber)
	do[*pb.GiveConsentResponse](s, ann, "Consents.Give", &pb.GiveConsentRequest{Purpose: "contacts", Version: 1})
	do[*pb.ImportContactsResponse](s, ann, "Contacts.Import", &pb.ImportContactsRequest{
		Contacts: []*pb.PhoneContact{{PhoneNumber: "+15550000001", FirstName: "Bob"}},
	})
	before := contacts()
	s.DeleteAccount(bob)
	after := contacts()
	s.signIn(caller(1, "robert"), bobsNumber)
	if again := contacts(); len(before) != 1 || len(after) != 0 || len(again) != 0 {
		t.Errorf("the contacts are %v, after the erasure %v, and with a new account %v", before, after, again)
	}
	do[*pb.ForgetContactsResponse](s, ann, "Contacts.Forget", &pb.ForgetContactsRequest{})
	s.importBob(ann)
	if len(contacts()) != 1 {
		t.Error("a new address book does not find the new account")
	}
}

// newSuccessorChat creates a chat between ann and bob, erases bob, and has a new user with his ID open the chat.
func newSuccessorChat(t *testing.T, before func(s *server, ann entity.Caller, chat uint64)) (s *server, ann, bob entity.Caller, chat uint64) {
	s = newServer(t)
	ann, bob = s.SignUp("ann"), s.SignUp("bob")
	chat = s.OpenDirect(ann, bob)
	s.Send(ann, chat, "to the first bob")
	before(s, ann, chat)
	s.reuseID(bob)
	do[*pb.OpenDirectResponse](s, bob, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"})
	s.Send(bob, chat, "it is me")
	return s, ann, bob, chat
}

func TestErasure_SuccessorGetsNoScheduledMessage(t *testing.T) {
	t.Parallel()
	s, ann, bob, chat := newSuccessorChat(t, func(s *server, ann entity.Caller, chat uint64) {
		do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{
			ConversationId: chat,
			Content:        pb.TextContent("happy birthday"),
			At:             s.Now().Add(40 * 24 * time.Hour).UnixMilli(),
		})
	})
	s.WaitAndSettle(10 * 24 * time.Hour)
	_, refused := s.Try(ann, "Timers.ChangeScheduled", &pb.ChangeScheduledRequest{ConversationId: chat, Id: 1, Now: true})
	if refused == nil || refused.Reason != "scheduled_recipient_deleted" {
		t.Errorf("sending it now gets %v, want scheduled_recipient_deleted", refused)
	}
	if got := s.texts(bob, chat); len(got) != 1 || s.card(bob, ann, 0).MayWrite {
		t.Errorf("the next bob reads %q and sees %v", got, s.card(bob, ann, 0))
	}
}

func TestErasure_SuccessorClearsOnlyReadableMessages(t *testing.T) {
	t.Parallel()
	s, ann, bob, chat := newSuccessorChat(t, func(*server, entity.Caller, uint64) {})
	s.SetLimits(clearingPolicy)
	for range 2 {
		do[*pb.ClearDirectResponse](s, bob, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: chat})
		if hers, his := s.texts(ann, chat), s.texts(bob, chat); !slices.Equal(hers, []string{"to the first bob"}) || len(his) > 0 {
			t.Errorf("ann reads %q and the next bob %q, want only her old message for her", hers, his)
		}
		s.Send(ann, chat, "who are you?")
	}
	s.verify("after the successor has cleared")
}

func TestErasure_DecliningSuccessorKeepsOldChat(t *testing.T) {
	t.Parallel()
	s, ann, _, chat := newSuccessorChat(t, func(*server, entity.Caller, uint64) {})
	do[*pb.DeclineDirectResponse](s, ann, "Directs.Decline", &pb.DeclineDirectRequest{ConversationId: chat})
	if got := s.dialogs(ann); len(got) != 1 || got[0].Peer == "bob" {
		t.Errorf("ann has %v, want the chat with a deleted account", got)
	}
	do[*pb.DeclineDirectResponse](s, ann, "Directs.Decline", &pb.DeclineDirectRequest{ConversationId: chat})
	if got := s.dialogs(ann); len(got) != 0 {
		t.Errorf("ann has %v after she has deleted that, too", got)
	}
}

func TestErasure_SuccessorProtectsNoOlderMessage(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	chat := s.OpenDirect(ann, bob)
	old := s.Send(ann, chat, "mine")
	s.reuseID(bob)
	s.OpenDirect(bob, ann)
	s.protect(bob, chat, true)
	if before, since := s.canForward(ann, chat, old), s.canForward(ann, chat, s.Send(bob, chat, "new")); !before || since {
		t.Errorf("ann forwards the old message: %v, the new one: %v; want only the old one", before, since)
	}
}

func TestErasure_EndsIncomingFriendRequests(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	do[*pb.SendFriendResponse](s, ann, "Friends.SendRequest", &pb.SendFriendRequest{UserId: "bob"})
	s.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
	s.DeleteAccount(bob)
	if got := do[*pb.ListFriendRequestsResponse](s, ann, "Friends.Requests", &pb.ListFriendRequestsRequest{}).Requests; len(got) > 0 {
		t.Errorf("ann has the requests %v", got)
	}
}

func TestErasure_OldChatStaysListedUntilSuccessorWrites(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	chat := s.OpenDirect(ann, bob)
	s.Send(ann, chat, "mine")
	s.reuseID(bob)
	do[*pb.OpenDirectResponse](s, bob, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"})
	if got := s.dialogs(ann); len(got) != 1 || got[0].Peer == "bob" {
		t.Errorf("ann has the chats %v, want the old one", got)
	}
	s.Send(bob, chat, "it is me")
	if requests, _ := s.listAllDialogs(ann, &pb.ListDialogsRequest{Requests: true}); len(requests) != 1 || len(s.dialogs(ann)) > 0 {
		t.Errorf("ann has %d requests and the chats %v, want only a request", len(requests), s.dialogs(ann))
	}
}
