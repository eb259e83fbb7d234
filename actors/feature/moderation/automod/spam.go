package automod

import (
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

const (
	day = 24 * time.Hour

	// minTextChars exempts greetings and other short texts that people repeat.
	minTextChars = 20
	// repeatLimit is the number of conversations at which one text counts as spam. With three, the rule flags
	// people in the logs of #ubuntu.
	repeatLimit = 5
	// firstMessages is how many messages of an unanswered direct conversation are checked.
	firstMessages = 3
)

var (
	spamDetection = policy.NewBool("spam_detection", true, policy.Setting[bool]{
		Profiles: map[string]bool{"baba": false},
		About: "opens a case about a user who sends one text to five strangers or public places, or sends them a near copy of " +
			"confirmed spam. The baba profile disables it, because it promises not to read messages."})
	spamWindow = policy.NewDuration("spam_window", day, policy.Setting[time.Duration]{Min: 8 * time.Hour, Max: 7 * day,
		About: "is how long the spam rules remember the hashes of a user's texts. It is rounded up by as much as 8 hours."})
)

var sentTexts = entity.TableBy[pb.SentTextKey]()

func onMessageSent(tx *entity.Tx, sent *pb.MessageSent) error {
	if mayReachStrangers(tx) {
		requestCheck(tx, tx.Head().Message, sent)
	}
	return nil
}

func onMessageEdited(tx *entity.Tx, edited *pb.MessageEdited) error {
	if mayReachStrangers(tx) {
		_, sent := userMessage(tx, edited.Seq)
		requestCheck(tx, edited.Seq, sent)
	}
	return nil
}

// mayReachStrangers runs for every message, so it reads only the conversation's row, which is already loaded.
// reachesStrangers completes the test later. A consumer would have to read every message to find these few, and may
// keep no tenant-wide state.
func mayReachStrangers(tx *entity.Tx) bool {
	switch info := conversation.Of(tx); info.GetType() {
	case pb.Conversation_DIRECT:
		return info.Silent != 0 && info.Assistant == "" && tx.Head().Ordinal <= info.AskedOrdinal+firstMessages
	case pb.Conversation_GROUP:
		return conversation.IsPublic(tx) || info.ParentId != 0 && info.JoinRule == pb.JoinRule_OPEN
	case pb.Conversation_TRIBE:
		return info.Visibility != pb.Conversation_HIDDEN
	default:
		return info.GetType() == pb.Conversation_THREAD || info.GetType() == pb.Conversation_PAGE
	}
}

// requestCheck exempts server keys, whose bots repeat their texts by design.
func requestCheck(tx *entity.Tx, seq uint64, sent *pb.MessageSent) {
	sender := tx.Caller()
	if spamDetection.Of(tx) && sender.User != "" && sender.Key() == "" && !entity.IsBot(sender.User) &&
		utf8.RuneCountInString(conversation.PlainText(sent.GetContent())) >= minTextChars {
		tx.Tell(sender.Ref(), &pb.CheckSpamRequest{ConversationId: tx.Self().ID, Seq: seq})
	}
}

// check flags each text at most once per spam_window.
func check(tx *entity.Tx, req *pb.CheckSpamRequest) (*pb.CheckSpamResponse, error) {
	found := entity.AskOptional[*pb.InspectSpamResponse](tx, &pb.InspectSpamRequest{ConversationId: req.ConversationId, Seq: req.Seq})
	if found.GetTextHash() == 0 {
		return &pb.CheckSpamResponse{}, nil
	}
	if found.Direct && autoLimit.Of(tx) {
		unsolicitedChats.Put(tx, pb.UnsolicitedChatKey{Hour: entity.Hour(tx.Now()), Id: req.ConversationId}, &pb.UnsolicitedChat{})
	}
	key := pb.SentTextKey{Hash: found.TextHash}
	for _, key.Hour = range recentHours(tx) { // Ends at the current hour if the text is new.
		if sentTexts.Has(tx, key) {
			break
		}
	}
	row := sentTexts.Edit(tx, key)
	if row.Flagged {
		return &pb.CheckSpamResponse{}, nil
	}
	if !slices.Contains(row.ConversationIds, req.ConversationId) {
		row.ConversationIds = append(row.ConversationIds, req.ConversationId)
	}
	row.Flagged = found.NearCopy || len(row.ConversationIds) >= repeatLimit
	if row.Flagged {
		note := fmt.Sprintf("The same text was sent to %d strangers or public places.", repeatLimit)
		if found.NearCopy {
			note = "The text is a near copy of confirmed spam."
		}
		tx.Tell(entity.Conversation(tx.Self().Tenant, req.ConversationId), &pb.FlagMessageRequest{
			Seq:         req.Seq,
			Reason:      pb.Case_SPAM,
			Note:        note,
			AboutSender: true,
		})
	}
	sentTexts.Put(tx, key, row)
	return &pb.CheckSpamResponse{}, nil
}

// recentHours returns the HOUR key parts that cover spam_window, oldest first.
func recentHours(v entity.Viewer) (hours []uint32) {
	for hour := entity.Hour(v.Now().Add(-spamWindow.Of(v))); hour <= entity.Hour(v.Now()); hour++ {
		hours = append(hours, hour)
	}
	return hours
}

func inspect(v *entity.View, req *pb.InspectSpamRequest) (*pb.InspectSpamResponse, error) {
	e, sent := userMessage(v, req.Seq)
	if sent == nil || trust.Accused(v, e, sent) != v.Caller().User || !reachesStrangers(v, req.Seq) {
		return &pb.InspectSpamResponse{}, nil
	}
	words := wordsOf(sent.Content)
	resp := &pb.InspectSpamResponse{TextHash: hash(v, words...), Direct: conversation.Of(v).Type == pb.Conversation_DIRECT}
	if f := fingerprint(v, words); f != nil {
		resp.NearCopy = entity.AskOptional[*pb.AutomodAnswer](v, &pb.MatchSpamRequest{Fingerprint: f}).GetYes()
	}
	return resp, nil
}

// reachesStrangers excludes messages to friends and contacts, posts for a narrow audience, and the comments
// and groups of hidden tribes.
func reachesStrangers(v *entity.View, seq uint64) bool {
	switch info := conversation.Of(v); {
	case info.Type == pb.Conversation_DIRECT:
		me, _ := conversation.Member(v, v.Caller().User)
		return me != nil && entity.AskOptional[*pb.AutomodAnswer](v, &pb.IsStrangerRequest{UserId: conversation.Peer(v, me).GetUserId()}).GetYes()
	case info.ParentId != 0:
		return entity.AskOptional[*pb.AutomodAnswer](v, &pb.IsOpenPlaceRequest{ConversationId: info.ParentId, Seq: info.Post}).GetYes()
	default:
		return conversation.IsPublic(v) || isOpenPost(v, seq)
	}
}

func isStranger(v *entity.View, _ *pb.IsStrangerRequest) (*pb.AutomodAnswer, error) {
	return &pb.AutomodAnswer{Yes: !user.IsClose(v, v.Caller())}, nil
}

func isOpen(v *entity.View, req *pb.IsOpenPlaceRequest) (*pb.AutomodAnswer, error) {
	return &pb.AutomodAnswer{Yes: conversation.IsPublic(v) || isOpenPost(v, req.Seq)}, nil
}

func isOpenPost(v entity.Viewer, seq uint64) bool {
	return conversation.HasPosts(v) && conversation.Of(v).Visibility != pb.Conversation_HIDDEN && !conversation.IsRestrictedPost(v, seq)
}
