package features_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// backend is a server key that acts as the tenant.
var backend = entity.KeyCaller(1, "shop", "")

func booking(externalID, customType, metadata string, users ...string) *pb.CreateGroupRequest {
	return &pb.CreateGroupRequest{
		Name: "Piano lesson", UserIds: users, Details: &pb.ChatDetails{ExternalId: &externalID, CustomType: &customType, Metadata: &metadata},
	}
}

func (s *server) book(req *pb.CreateGroupRequest) uint64 {
	s.T.Helper()
	return do[*pb.CreateGroupResponse](s, backend, "Groups.Create", req).ConversationId
}

func TestGroups_ExternalIDCollisionReturnsNoOtherChat(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	for _, taken := range []uint64{s.book(booking("booking:1", "", "", "ann")), s.CreateGroup(ann), s.OpenDirect(ann, s.SignUp("bob"))} {
		for _, c := range []struct {
			method string
			req    proto.Message
			want   string
		}{
			{"Groups.Create", booking("booking:2", "", ""), "external_id_collision"},
			{"Groups.Get", &pb.GetGroupRequest{ExternalId: "booking:2"}, "conversation_not_found"},
		} {
			out, err := s.Call(&entity.Call{Method: s.Registry.ByName(c.method), To: entity.Conversation(1, taken), Caller: backend, Req: c.req})
			if err != nil || out.Err == nil || out.Err.Reason != c.want {
				t.Errorf("%s = %v, %v, %v, want %s", c.method, out.Reply, out.Err, err, c.want)
			}
		}
	}
}

func TestGroups_ExternalIDIsFoundWithFullQuota(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("tenant_groups", 1)
	id := s.book(booking("booking:1", "", ""))
	if again := s.book(booking("booking:1", "", "")); again != id {
		t.Errorf("the second call returns %d, want %d", again, id)
	}
	if _, refused := s.Try(backend, "Groups.Create", booking("booking:2", "", "")); refused == nil {
		t.Error("a group without members does not count toward the quota")
	}
}

func TestGroups_TenantAddsMinorToGroupWithoutOwner(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	tutor := s.SignUp("tutor")
	pupil := s.SignUp("pupil")
	do[proto.Message](s, backend, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "pupil", BirthDate: s.Now().AddDate(-15, 0, 0).Format(time.DateOnly)})
	s.book(booking("booking:1", "", "", "tutor", "pupil"))

	// The shared group gives the tutor no other way to reach the pupil.
	for _, other := range []uint64{s.book(booking("booking:2", "", "", "tutor")), s.CreateGroup(tutor)} {
		do[proto.Message](s, tutor, "Groups.Invite", &pb.InviteRequest{ConversationId: other, UserIds: []string{"pupil"}})
	}
	if opened, refused := s.Try(tutor, "Directs.Open", &pb.OpenDirectRequest{UserId: "pupil"}); refused == nil {
		s.Send(tutor, opened.(*pb.OpenDirectResponse).ConversationId, "hello")
	}
	if got := do[*pb.InvitationsResponse](s, pupil, "Groups.Invitations", &pb.InvitationsRequest{}).Invitations; len(got) > 0 {
		t.Errorf("the pupil has the invitations %v, want none", got)
	}
	if requests := do[*pb.ListDialogsResponse](s, pupil, "Dialogs.List", &pb.ListDialogsRequest{Requests: true}); len(requests.Dialogs) > 0 {
		t.Errorf("the pupil has the requests %v, want none", requests.Dialogs)
	}
	if got := len(s.dialogs(pupil)); got != 1 {
		t.Errorf("the pupil has %d chats, want 1", got)
	}
}

func TestGroups_WithoutOwnerEndsWithLastErasure(t *testing.T) {
	t.Parallel()
	for _, removed := range []bool{false, true} {
		s := newServer(t)
		ann, bob := s.SignUp("ann"), s.SignUp("bob")
		req := booking("booking:canary", "", "canary metadata", "ann", "bob")
		id := s.book(req)
		s.Send(backend, id, "canary message")
		if removed {
			do[*pb.RemoveResponse](s, backend, "Groups.Remove", &pb.RemoveRequest{ConversationId: id, UserId: "bob", NoBan: true})
		}
		s.DeleteAccount(ann)
		s.WaitAndSettle(time.Hour)
		got := do[*pb.GetGroupResponse](s, backend, "Groups.Get", &pb.GetGroupRequest{ExternalId: "booking:canary"})
		if got.OwnerId != "" || got.Details.GetMetadata() != "canary metadata" || len(s.texts(bob, id)) != 1 {
			t.Errorf("removed = %t: after one erasure, the group is %v with the messages %q", removed, got, s.texts(bob, id))
		}
		s.DeleteAccount(bob)
		s.WaitAndSettle(time.Hour)
		if n := s.CountRowsWith("canary") + s.CountRowsWith("Piano"); n != 0 {
			t.Errorf("removed = %t: %d rows still describe the group", removed, n)
		}
		if _, refused := s.Try(backend, "Groups.Create", req); refused == nil || refused.Reason != "external_id_retired" {
			t.Errorf("removed = %t: Create = %v, want external_id_retired", removed, refused)
		}
		if listed := do[*pb.ListGroupsResponse](s, backend, "Groups.List", &pb.ListGroupsRequest{}); listed.Total != 0 {
			t.Errorf("removed = %t: Groups.List = %v, want nothing", removed, listed)
		}
		if problems := s.verify("after the erasures"); problems > 0 {
			t.Errorf("removed = %t: Verify finds %d problems", removed, problems)
		}
	}
}

func TestDialogs_SyncReturnsChangedDetails(t *testing.T) {
	t.Parallel()
	s := newShardedServer(t)
	ann := s.SignUp("ann")
	id := s.book(booking("booking:1", "booking", "due", "ann"))
	s.book(booking("booking:2", "booking", "due", "ann"))
	_, token, _ := s.syncAll(ann, "", &pb.SyncRequest{})
	do[*pb.ChangeGroupResponse](s, backend, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: id, Details: &pb.ChatDetails{Metadata: new("paid")}})
	changed, _, _ := s.syncAll(ann, token, &pb.SyncRequest{})
	if want := booking("booking:1", "booking", "paid").Details; len(changed) != 1 || !proto.Equal(changed[0].Dialog.Info.Details, want) {
		t.Errorf("Sync = %v, want one dialog with %v", changed, want)
	}
}

func TestDialogs_PagesWithMetadataFitFrame(t *testing.T) {
	t.Parallel()
	const chats, maxFrameBytes = 12, 256 << 10
	s := newServer(t)
	ann := s.SignUp("ann")
	for i := range chats {
		s.book(booking(fmt.Sprint("booking:", i), "booking", strings.Repeat("\v", 8<<10), "ann")) // Each byte takes six in JSON.
	}
	wantFits := func(page proto.Message) {
		if encoded, err := protojson.Marshal(page); err != nil || len(encoded) > maxFrameBytes {
			t.Errorf("a page has %d bytes: %v", len(encoded), err)
		}
	}
	listed, synced := 0, 0
	for page := (&pb.ListDialogsResponse{}); listed == 0 || page.Cursor != ""; listed += len(page.Dialogs) {
		page = do[*pb.ListDialogsResponse](s, ann, "Dialogs.List", &pb.ListDialogsRequest{CustomType: new("booking"), Cursor: page.Cursor})
		wantFits(page)
	}
	for page := (&pb.SyncResponse{More: true}); page.More; synced += len(page.Dialogs) {
		page = do[*pb.SyncResponse](s, ann, "Dialogs.Sync", &pb.SyncRequest{Token: page.Token})
		wantFits(page)
	}
	if listed != chats || synced != chats {
		t.Errorf("List returns %d chats and Sync %d, want %d", listed, synced, chats)
	}
}

func TestProfiles_CustomFieldsAreExportedAndErased(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := caller(1, "ann")
	do[*pb.CreateUserResponse](s, backend, "Users.Create",
		&pb.CreateUserRequest{UserId: "ann", FirstName: new("Ann"), CustomFields: []*pb.CustomField{{Key: "role", Value: "canary"}}})
	var exported string
	s.WithView(ann, func(v *entity.View) {
		v.Export(ann.Ref(), nil, func(row entity.ExportedRow) { exported += formatWithoutTokens(row.Row) })
	})
	if !strings.Contains(exported, "canary") {
		t.Errorf("the export is %s, want the custom field", exported)
	}
	s.DeleteAccount(ann)
	if card := s.card(s.SignUp("bob"), ann, 0); len(card.CustomFields) > 0 {
		t.Errorf("the card of an erased user is %v", card)
	}
}
