package conversation

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Activity holds the changes that clients show between the messages of a group or channel. Events cannot serve for
// this, because they contain user IDs and are deleted after the recovery window. Messages would need exceptions in
// unread counts, push, search and erasure.
var Activity = entity.TableBy[pb.GroupActivityRowKey]()

// maxActivityUsers limits the users that one activity row names, to about one line of text.
const maxActivityUsers = 5

// RecordActivity records a change whose event is at seq. by is the user who made it, and users are the
// members that it affects. It does nothing outside groups and channels.
func RecordActivity(tx *entity.Tx, seq uint64, kind pb.GroupActivity_Kind, by string, users ...string) {
	info := Of(tx)
	if info.Type != pb.Conversation_GROUP && info.Type != pb.Conversation_CHANNEL {
		return
	}
	named := min(len(users), maxActivityUsers)
	row := &pb.GroupActivityRow{At: tx.Now().UnixMilli(), Kind: kind, Others: uint32(len(users) - named)}
	if m, _ := Member(tx, by); !hidesMembers(info) {
		row.By = m.GetNumber()
	}
	for _, user := range users[:named] {
		m, _ := Member(tx, user)
		row.Members = append(row.Members, m.GetNumber())
	}
	for _, bot := range CurrentBots(tx) {
		if givesAccess(kind, bot.UserId, by, users) && BotReadsMessages(tx, bot) {
			row.ReadingBots = append(row.ReadingBots, bot.Number)
		}
	}
	if kind == pb.GroupActivity_RENAMED {
		row.Name = info.Name
	}
	Activity.Put(tx, pb.GroupActivityRowKey{Seq: seq}, row)
}

// givesAccess reports whether a change adds or promotes a member.
func givesAccess(kind pb.GroupActivity_Kind, member, by string, users []string) bool {
	switch kind {
	case pb.GroupActivity_CHAT_CREATED:
		return true
	case pb.GroupActivity_JOINED:
		return member == by
	case pb.GroupActivity_MEMBERS_ADDED, pb.GroupActivity_BOT_PROMOTED:
		return slices.Contains(users, member)
	}
	return false
}

// recordJoin records the activity for the event that announced new members.
func recordJoin(tx *entity.Tx, seq uint64, how pb.Admission_How, users []string) {
	switch how {
	case pb.Admission_HOW_UNSPECIFIED:
		RecordActivity(tx, seq, pb.GroupActivity_CHAT_CREATED, tx.Caller().User)
	case pb.Admission_ADDED:
		RecordActivity(tx, seq, pb.GroupActivity_MEMBERS_ADDED, tx.Caller().User, users...)
	default:
		RecordActivity(tx, seq, pb.GroupActivity_JOINED, users[0])
	}
}

// recordExit records the activity for a member's last event. As with joins, there is none in channels and
// large groups.
func recordExit(tx *entity.Tx, seq uint64, event proto.Message) {
	if Of(tx).Large {
		return
	}
	switch e := event.(type) {
	case *pb.MemberLeft:
		RecordActivity(tx, seq, pb.GroupActivity_LEFT, e.UserId)
	case *pb.MemberRemoved:
		RecordActivity(tx, seq, pb.GroupActivity_MEMBER_REMOVED, tx.Caller().User, e.UserId)
	}
}
