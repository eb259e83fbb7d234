package discovery

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// reviewBatch is the number of meetups that one Step reindexes. Each needs up to maxTimedKeys hashes.
const reviewBatch = 20

// reviewPause is the delay between batches. It throttles reindexing, which is not charged to any user and
// which one user can trigger in every tribe they own.
const reviewPause = 10 * time.Second

// meetupListing returns the listing of the meetup at seq, or nil unless it is public and has not ended. A
// meetup inherits its tribe's tags and, by default, its area. It inherits the tribe's rank only if an
// admin created it, because anyone could join a large tribe to boost a meetup.
func meetupListing(v entity.Viewer, seq uint64) *listing {
	g, _ := conversation.Meetups.Get(v, pb.MeetupKey{Seq: seq})
	if g.GetLastEndsAt() <= v.Now().UnixMilli() || !conversation.OpenToStrangers(conversation.Of(v)) || !conversation.MessageExists(v, seq) {
		return nil
	}
	settings, _ := conversation.PostSettings.Get(v, pb.PostSettingsKey{Seq: seq})
	tribe := listingOf(v)
	post := v.Event(seq)
	if tribe == nil || settings.GetKind() != pb.Readers_PUBLIC || post.By == "" {
		return nil
	}
	words := conversation.PlainText(post.Body.(*pb.MessageSent).Content)
	l := &listing{kind: pb.DiscoveryItem_MEETUP, holder: post.By, host: tribe.holder, text: words, tags: tribe.tags, area: cmp.Or(g.Area, tribe.area)}
	for _, d := range slices.Backward(g.Dates) {
		if !d.Cancelled && d.EndsAt > v.Now().UnixMilli() {
			l.minute = uint32(d.StartsAt / time.Minute.Milliseconds())
		}
	}
	if organiser, _ := conversation.Member(v, post.By); organiser.GetRole() >= pb.Role_ADMIN {
		l.members = tribe.members
	}
	return l
}

func showMeetup(v *entity.View, seq uint64, l *listing) (*pb.DiscoveryItem, error) {
	got, err := entity.Ask[*pb.GetMeetupResponse](v, &pb.GetMeetupRequest{ConversationId: v.Self().ID, Seq: seq})
	if err != nil {
		return nil, err
	}
	g := got.Meetup
	return &pb.DiscoveryItem{
		Kind:           pb.DiscoveryItem_MEETUP,
		ConversationId: g.ConversationId,
		Seq:            seq,
		Name:           g.Title,
		Area:           l.area,
		Joined:         g.Member,
		Meetup:         g,
	}, nil
}

// postChanged reindexes the post that e refers to, in case it is a meetup.
func postChanged[E interface {
	proto.Message
	GetSeq() uint64
}](tx *entity.Tx, e E) error {
	if conversation.Of(tx).GetType() == pb.Conversation_TRIBE {
		indexMeetup(tx, e.GetSeq())
	}
	return nil
}

func indexMeetup(tx *entity.Tx, seq uint64) {
	publishListing(tx, &pb.DirectoryRef{ConversationId: tx.Self().ID, Seq: seq}, meetupListing(tx, seq))
}

// tribeChanged reindexes a tribe and schedules the reindexing of all its meetups.
func tribeChanged[E proto.Message](tx *entity.Tx, e E) error {
	if conversation.Of(tx).GetType() != pb.Conversation_TRIBE {
		return nil
	}
	if len(meetupsAfter(tx, 0, 1)) > 0 {
		tx.Continue(&pb.ReviewListingsRequest{})
	}
	return reindexNow(tx, e)
}

// onMessagesExpired reindexes only the meetups in the expired range, because it can run every second and
// is not charged to any user.
func onMessagesExpired(tx *entity.Tx, e *pb.MessagesExpired) error {
	if conversation.Of(tx).GetType() != pb.Conversation_TRIBE {
		return nil
	}
	after := max(e.From, 1) - 1
	if next := meetupsAfter(tx, after, 1); len(next) > 0 && next[0] <= e.Through {
		tx.Continue(&pb.ReviewListingsRequest{After: after, Through: e.Through})
	}
	return nil
}

// meetupsAfter returns the seqs of the next meetups that are indexed or may need to be.
func meetupsAfter(v entity.Viewer, after uint64, most int) (seqs []uint64) {
	for key := range indexed.ScanAfter(v, nil, pb.DirectoryListingKey{Post: after}) {
		seqs = append(seqs, key.Post)
		if len(seqs) == most {
			break
		}
	}
	left := most
	for key := range conversation.OpenMeetups.ScanAfter(v, nil, pb.OpenMeetupKey{Seq: after}) {
		seqs = append(seqs, key.Seq)
		left = left - 1
		if left == 0 {
			break
		}
	}
	slices.Sort(seqs)
	seqs = slices.Compact(seqs)
	return seqs[:min(len(seqs), most)]
}
