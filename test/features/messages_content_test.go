package features_test

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/test/sim"
)

// gamesFeature declares two content types. Clients can send "dice" with the value 6. Only the feature can send "prize",
// which it does when a group's announcement changes.
var gamesFeature = entity.Feature{Name: "games", Parts: []entity.Part{
	conversation.Content("prize", conversation.ContentRules{}),
	conversation.Content("dice", conversation.ContentRules{
		Custom: func(_ *policy.Policy, data string) error { return validateSix(data) },
		Mark:   func(_ *policy.Policy, e *pb.TextEntity) error { return validateSix(e.Value) },
	}),
	entity.After(func(tx *entity.Tx, changed *pb.GroupChanged) error {
		for _, content := range []*pb.Content{customContent("prize", changed.Announcement), markedContent("prize", changed.Announcement)} {
			if err := conversation.ValidateContent(tx, content, "prize"); err != nil {
				return err
			}
			tx.Emit(&pb.MessageSent{Content: content})
		}
		return nil
	}),
}}

func validateSix(value string) error {
	if value != "6" {
		return &entity.Error{Code: entity.Invalid, Msg: "dice show 6"}
	}
	return nil
}

func customContent(name, data string) *pb.Content {
	return &pb.Content{Type: &pb.Content_Custom{Custom: &pb.Custom{Type: name, Data: data}}}
}

func markedContent(name, value string) *pb.Content {
	return &pb.Content{Type: &pb.Content_Text{Text: &pb.Text{Text: "x", Entities: []*pb.TextEntity{{Type: name, Length: 1, Value: value}}}}}
}

// TestMessages_CustomContentIsValidatedEverywhere tries every public method that accepts content.
func TestMessages_CustomContentIsValidatedEverywhere(t *testing.T) {
	t.Parallel()
	c := newUnreadFixture(t, 1, slices.Concat(feature.All, []entity.Feature{gamesFeature})...)
	who := c.members[0]
	team := c.team
	reported := c.SignUp("reported")
	sent := do[*pb.SendResponse](c.server, who, "Messages.Send", &pb.SendRequest{ConversationId: team, Content: pb.TextContent("hello")})
	later := sent.At + 3_600_000
	waiting := do[*pb.ScheduleResponse](c.server, who, "Timers.Schedule", &pb.ScheduleRequest{
		ConversationId: team,
		Content:        pb.TextContent("hello"),
		At:             later,
	})
	room := do[*pb.CreateRoomResponse](c.server, who, "Rooms.Create", &pb.CreateRoomRequest{Name: "room"}).ConversationId
	c.Occupants = sim.RoomOccupants{{}: {who.User}}
	requests := map[string]func(*pb.Content) proto.Message{
		"Messages.Send": func(c *pb.Content) proto.Message { return &pb.SendRequest{ConversationId: team, Content: c} },
		"Messages.Edit": func(c *pb.Content) proto.Message {
			return &pb.EditRequest{ConversationId: team, Seq: sent.Seq, Content: c}
		},
		"Timers.Schedule": func(c *pb.Content) proto.Message {
			return &pb.ScheduleRequest{ConversationId: team, Content: c, At: later}
		},
		"Timers.ChangeScheduled": func(c *pb.Content) proto.Message {
			return &pb.ChangeScheduledRequest{ConversationId: team, Id: waiting.Id, Content: c}
		},
		"Albums.Add":       func(*pb.Content) proto.Message { return nil }, // Albums.Add discards the entities of captions.
		"Imports.Messages": func(*pb.Content) proto.Message { return nil }, // It skips invalid content; see imports.txt.
		"Rooms.Send":       func(c *pb.Content) proto.Message { return &pb.SendToRoomRequest{ConversationId: room, Content: c} },
		"Reports.Send": func(c *pb.Content) proto.Message {
			return &pb.SendReportRequest{ConversationId: room, UserId: reported.User, Reason: pb.Case_SPAM, RoomMessage: c}
		},
		"Dialogs.SetDraft": func(c *pb.Content) proto.Message {
			if c.GetText() == nil {
				return nil // Drafts hold only text.
			}
			return &pb.SetDraftRequest{ConversationId: team, Text: c.GetText().Text, Entities: c.GetText().Entities}
		},
	}
	for _, m := range c.Registry.Methods() {
		if m.Internal || !hasFieldOfType(m.New().ProtoReflect().Descriptor(), (&pb.TextEntity{}).ProtoReflect().Descriptor(), nil) {
			continue
		}
		if requests[m.Name] == nil {
			t.Errorf("clients can send content with %s: add a request to this test", m.Name)
			continue
		}
		for _, as := range []func(name, value string) *pb.Content{customContent, markedContent} {
			for _, try := range []struct{ name, value, want string }{
				{"prize", "6", "denied"}, {"dice", "7", "invalid"}, {"dice", "6", ""}, {"chess", "7", ""},
			} {
				req := requests[m.Name](as(try.name, try.value))
				if req == nil {
					continue
				}
				got := ""
				if _, refused := c.Try(who, m.Name, req); refused != nil {
					got = refused.Code.String()
				}
				if got != try.want {
					t.Errorf("%s with %v: %q, want %q", m.Name, req, got, try.want)
				}
			}
		}
	}
}

// hasFieldOfType reports whether a type of message has fields of another type, at any depth.
func hasFieldOfType(in, what protoreflect.MessageDescriptor, above []protoreflect.FullName) bool {
	if in.FullName() == what.FullName() {
		return true
	}
	if slices.Contains(above, in.FullName()) {
		return false
	}
	for i := range in.Fields().Len() {
		if f := in.Fields().Get(i).Message(); f != nil && hasFieldOfType(f, what, append(above, in.FullName())) {
			return true
		}
	}
	return false
}

// Content that only a feature can send cannot be edited. Such a text is forwarded as plain text, and other such content
// cannot be forwarded.
func TestMessages_FeatureContentIsImmutable(t *testing.T) {
	t.Parallel()
	c := newUnreadFixture(t, 1, slices.Concat(feature.All, []entity.Feature{gamesFeature})...)
	who := c.members[0]
	text := "a cake"
	custom := c.Send(who, c.team, "hello") + 2 // Skips the GroupChanged event.
	marked := custom + 1
	do[*pb.ChangeGroupResponse](c.server, who, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: c.team, Announcement: &text})
	for _, seq := range []uint64{custom, marked} {
		_, refused := c.Try(who, "Messages.Edit", &pb.EditRequest{ConversationId: c.team, Seq: seq, Content: pb.TextContent("two cakes")})
		if refused == nil || refused.Code != entity.Denied {
			t.Errorf("the edit of message %d: %v, want that it is denied", seq, refused)
		}
	}
	_, refused := c.Try(who, "Messages.Forward", &pb.ForwardRequest{ConversationId: c.team, Seqs: []uint64{custom}, ToConversationId: c.team})
	if refused == nil || refused.Code != entity.Denied {
		t.Errorf("to forward a custom message: %v, want that it is denied", refused)
	}
	do[*pb.ForwardResponse](c.server, who, "Messages.Forward", &pb.ForwardRequest{ConversationId: c.team, Seqs: []uint64{marked}, ToConversationId: c.team})
	page := do[*pb.HistoryResponse](c.server, who, "Messages.History", &pb.HistoryRequest{ConversationId: c.team, Limit: 1})
	sent := &pb.MessageSent{}
	if err := sent.UnmarshalVT(page.Events[0].Body); err != nil || !proto.Equal(sent.Content, pb.TextContent("x")) {
		t.Errorf("the copy has the content %v (%v), want a plain text", sent.Content, err)
	}
}

func TestMessages_ContentTypeHasOneOwner(t *testing.T) {
	t.Parallel()
	chess := entity.Feature{Name: "chess", Parts: []entity.Part{conversation.Content("poll", conversation.ContentRules{})}}
	_, err := entity.New(slices.Concat(feature.All, []entity.Feature{chess})...)
	if want := `polls and chess both define conversation.ContentRules "poll"`; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %q", err, want)
	}
}
