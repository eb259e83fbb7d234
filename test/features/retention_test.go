package features_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// The host sweeps all entities of a tenant when RetentionHash changes. accounts/idle_policy.txt tests the sweep itself.
func TestRetention_NewIdleLimitCausesSweep(t *testing.T) {
	t.Parallel()
	reg := newServer(t).Registry
	pol, _ := policy.Profile("dev")
	before := reg.RetentionHash(&pol)
	policy.KeyOf("idle_account_ttl").Set(&pol, 1000*time.Hour)
	if reg.RetentionHash(&pol) == before {
		t.Error("people who never connect again would keep their accounts")
	}
}

func TestRetention_TribeCoverOutlivesFileTTL(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 1)
	d.SetLimit("file_ttl", 168*time.Hour)
	ann := d.people[0]
	image := d.uploadImage(d.people[0])
	d.postFor(ann, image, pb.Readers_KIND_UNSPECIFIED)
	for i, cover := range []string{image.GetImage().Media.Ref, ""} {
		do[*pb.ChangeTribeResponse](d.server, ann, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: d.tribe, Cover: &cover})
		d.WaitAndSettle(200 * time.Hour)
		if d.CountRows("OwnFile") != 1-i {
			t.Errorf("with the cover %q she has %d files", cover, d.CountRows("OwnFile"))
		}
	}
}

func TestRetention_PollsAndRemindersExpireWithMessage(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	group := s.CreateGroup(ann)
	do[*pb.SetAutoDeleteResponse](s, ann, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: group, Seconds: 86_400})
	seq := s.Send(ann, group, "hello")
	for wait, accepted := range map[time.Duration]bool{24 * time.Hour: true, 25 * time.Hour: false} {
		_, poll := s.Try(ann, "Polls.Create", &pb.CreatePollRequest{
			ConversationId: group,
			Question:       "Tea?",
			Options:        []string{"yes", "no"},
			Seconds:        uint32(wait.Seconds()),
		})
		_, reminder := s.Try(ann, "Reminders.Set", &pb.SetReminderRequest{ConversationId: group, Seq: seq, At: s.Now().Add(wait - time.Minute).UnixMilli()})
		if (poll == nil) != accepted || (reminder == nil) != accepted {
			t.Errorf("for %v a poll gets %v, and a reminder %v", wait, poll, reminder)
		}
	}
}

func TestRetention_NeverExceedsTTLShownToSender(t *testing.T) {
	t.Parallel()
	const day = 86400
	p := newPushFixture(t)
	original := p.say("ann", p.group, "hi")
	for seconds, accepted := range map[int]bool{0: false, day: true, 2 * day: true, 3 * day: false} {
		p.run("bob", "Timers.SetAutoDelete", "conversation_id: %d seconds: %d", p.direct, seconds)
		for method, req := range map[string]proto.Message{
			"Messages.Send":    &pb.SendRequest{ConversationId: p.direct, Content: pb.TextContent("1234"), AutoDeleteSeconds: 2 * day},
			"Messages.Forward": &pb.ForwardRequest{ConversationId: p.group, Seqs: []uint64{original}, ToConversationId: p.direct, AutoDeleteSeconds: 2 * day},
			"Polls.Create":     &pb.CreatePollRequest{ConversationId: p.direct, Question: "?", Options: []string{"a", "b"}, AutoDeleteSeconds: 2 * day},
		} {
			if _, refused := p.Try(caller(1, "ann"), method, req); (refused == nil) != accepted {
				t.Errorf("%s under a timer of %d s gets %v", method, seconds, refused)
			}
		}
	}
}
