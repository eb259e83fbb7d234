// Package polls implements polls and quizzes. A poll is a text message that every client can
// display, with rows for its options and votes. Events never reveal individual votes.
package polls

import (
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Feature implements the Polls service.
var Feature = entity.Feature{Name: "polls", Parts: []entity.Part{
	conversation.Content(conversation.PollEntityType, conversation.ContentRules{}), // Only this feature sends polls.
	entity.Command(create),
	entity.Command(vote),
	entity.Command(closeNow),
	entity.Command(timeOut),
	entity.Query(list),
	entity.Query(voters),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),
	entity.Verify(pb.Kind_CONVERSATION, check),
}}

// Poll limits match Telegram's. Lengths are in code points.
const (
	maxQuestionChars    = 300
	maxOptions          = 12
	maxOptionChars      = 100
	maxExplanationChars = 200
	// maxOpenSeconds limits a poll's closing timer to one average month.
	maxOpenSeconds = 2_628_000
)

var (
	polls   = entity.TableBy[pb.PollKey]()
	tallies = entity.TableBy[pb.PollTallyKey]()
	votes   = entity.TableBy[pb.PollVoteKey]()
)

func create(tx *entity.Tx, req *pb.CreatePollRequest) (*pb.CreatePollResponse, error) {
	me, err := conversation.RequireTimedSender(tx, req.AutoDeleteSeconds)
	if err != nil {
		return nil, err
	}
	if err := conversation.RequireRight(tx, me, pb.Right_SEND_POLLS); err != nil {
		return nil, err
	}
	if req.Anonymous && conversation.Of(tx).Type == pb.Conversation_DIRECT {
		return nil, errAnonymousPollInDirectChat
	}
	sent, err := newMessage(tx, req)
	if err != nil {
		return nil, err
	}
	poll := &pb.Poll{Options: req.Options, Anonymous: req.Anonymous, Multiple: req.Multiple, Quiz: req.Quiz}
	if entity.IsBot(me.UserId) {
		poll.Bot = me.Number
	}
	seq, err := conversation.Publish(tx, sent, req.Readers)
	if err != nil {
		return nil, err
	}
	if req.Seconds > 0 {
		closes := tx.Now().Add(time.Duration(req.Seconds) * time.Second)
		poll.ClosesAt = closes.UnixMilli()
		if err := conversation.RequireUnexpiredAt(&tx.View, tx.Event(seq), sent, poll.ClosesAt); err != nil {
			return nil, err
		}
		tx.TellAt(timer(seq), closes, &pb.PollTimeOutRequest{Seq: seq})
	}
	polls.Put(tx, pb.PollKey{Seq: seq}, poll)
	tallies.Put(tx, pb.PollTallyKey{Seq: seq}, &pb.PollTally{Seq: seq, Result: &pb.PollResult{Votes: make([]uint32, len(req.Options))}})
	return &pb.CreatePollResponse{Seq: seq, At: tx.Now().UnixMilli()}, nil
}

// newMessage checks req and returns the message that carries the poll.
func newMessage(tx *entity.Tx, req *pb.CreatePollRequest) (sent *pb.MessageSent, err error) {
	sent = &pb.MessageSent{Silent: req.Silent}
	if sent.Content, err = validate(tx, req); err != nil {
		return nil, err
	}
	if sent.Markup, err = conversation.AcceptMarkup(tx, req.Markup, tx.Caller().User); err != nil {
		return nil, err
	}
	return sent, conversation.SetReply(tx, sent, req.Reply)
}

// validate checks req and returns the poll as message content.
func validate(tx *entity.Tx, req *pb.CreatePollRequest) (*pb.Content, error) {
	switch n := utf8.RuneCountInString(req.Question); {
	case n == 0 || n > maxQuestionChars:
		return nil, errInvalidPollQuestion.With(maxQuestionChars)
	case len(req.Options) == 0 || len(req.Options) > maxOptions:
		return nil, errInvalidPollOptionCount.With(maxOptions)
	case req.Seconds > maxOpenSeconds:
		return nil, errPollDurationTooLong.With(maxOpenSeconds)
	}
	for _, option := range req.Options {
		if n := utf8.RuneCountInString(option); n == 0 || n > maxOptionChars {
			return nil, errInvalidPollOption.With(maxOptionChars)
		}
	}
	if q := req.Quiz; q != nil {
		switch {
		case req.Multiple:
			return nil, errQuizMultipleAnswers
		case q.Option == 0 || int(q.Option) > len(req.Options):
			return nil, errInvalidQuizAnswer.With(len(req.Options))
		case utf8.RuneCountInString(q.Explanation) > maxExplanationChars:
			return nil, errQuizExplanationTooLong.With(maxExplanationChars)
		}
		if err := conversation.RequireContent(tx, pb.TextContent(q.Explanation)); err != nil {
			return nil, err
		}
	}
	message := text(req)
	return message, conversation.ValidateContent(tx, message, conversation.PollEntityType)
}

// text renders a poll as plain text, for clients without poll support and for message checks by the
// tenant's backend.
func text(req *pb.CreatePollRequest) *pb.Content {
	all := req.Question
	for i, option := range req.Options {
		all += "\n" + strconv.Itoa(i+1) + ". " + option
	}
	question := &pb.TextEntity{Type: conversation.PollEntityType, Length: uint32(conversation.UTF16Units(req.Question))}
	return pb.TextContent(all, question)
}

// timer returns the key of the timer that closes a poll.
func timer(seq uint64) entity.Key { return pb.PollKey{Seq: seq}.AppendTo(nil) }

// requireMember is like conversation.RequireMember, but also accepts the members of a thread's group. Their number is
// 0 until they have taken part in the thread.
func requireMember(v entity.Viewer) (*pb.Member, error) {
	if !conversation.IsGroupThread(v) {
		return conversation.RequireMember(v)
	}
	me, err := conversation.RequireReader(v)
	if err != nil || me.Role == pb.Role_ROLE_UNSPECIFIED {
		return nil, conversation.ErrThreadNotFound
	}
	return me, nil
}

// find returns the poll of a message that the caller may see.
func find(v entity.Viewer, seq uint64) (*entity.Event, *pb.Poll, error) {
	message, _, err := conversation.Message(v, seq)
	if err != nil {
		return nil, nil, err
	}
	poll, ok := polls.Get(v, pb.PollKey{Seq: seq})
	if !ok {
		return nil, nil, errPollNotFound.With(seq)
	}
	return message, poll, nil
}

// vote emits an anonymous event for every poll. Clients get the voters of non-anonymous polls from Voters.
func vote(tx *entity.Tx, req *pb.PollVoteRequest) (*pb.PollVoteResponse, error) {
	me, err := requireMember(tx)
	if err == nil && len(req.Options) > 0 { // Retracting a vote requires no right.
		me, err = conversation.Require(tx, pb.Right_REACT)
	}
	if err != nil {
		return nil, err
	}
	_, poll, err := find(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	tally := tallies.Edit(tx, pb.PollTallyKey{Seq: req.Seq})
	if isClosed(poll, tally.Result, tx.Now()) {
		return nil, errPollClosed
	}
	chosen, err := validateChoice(poll, req.Options)
	if err != nil {
		return nil, err
	}
	key := pb.PollVoteKey{Seq: req.Seq, Member: me.Number}
	old, voted := votes.Get(tx, key)
	switch {
	case slices.Equal(old.GetOptions(), chosen):
		return &pb.PollVoteResponse{}, nil
	case voted && poll.Quiz != nil:
		return nil, errQuizAlreadyAnswered
	}
	count(tally.Result, old.GetOptions(), -1)
	count(tally.Result, chosen, 1)
	if len(chosen) == 0 {
		votes.Delete(tx, key)
	} else {
		votes.Put(tx, key, &pb.PollVote{Options: chosen})
		conversation.RecordResponse(tx, req.Seq)
	}
	tally.Seq = tx.EmitAnonymous(&pb.PollVoted{Seq: req.Seq})
	tallies.Put(tx, pb.PollTallyKey{Seq: req.Seq}, tally)
	notifyBot(tx, poll, req.Seq, chosen)
	return &pb.PollVoteResponse{Seq: tally.Seq}, nil
}

// notifyBot reports the caller's vote to the bot that sent the poll, if Voters would show it to that bot.
func notifyBot(tx *entity.Tx, poll *pb.Poll, seq uint64, options []uint32) {
	if poll.Bot == 0 || poll.Anonymous {
		return
	}
	for _, bot := range conversation.CurrentBots(tx) {
		if bot.Number == poll.Bot && conversation.SeesMembers(tx, bot) {
			update := &pb.BotUpdate{Kind: pb.BotUpdate_POLL_ANSWER, Seq: seq, User: tx.Caller().Number, PollOptions: options}
			conversation.NotifyBot(tx, tx.Person(bot.UserId).Number, update)
		}
	}
}

// validateChoice checks the options of a vote and returns them in ascending order.
func validateChoice(poll *pb.Poll, options []uint32) ([]uint32, error) {
	if !poll.Multiple && len(options) > 1 {
		return nil, errPollSingleChoice
	}
	chosen := slices.Clone(options)
	slices.Sort(chosen)
	for i, option := range chosen {
		switch {
		case option == 0 || int(option) > len(poll.Options):
			return nil, entity.ErrFieldInvalid.With("options", "must be numbers from 1 to "+strconv.Itoa(len(poll.Options)))
		case i > 0 && option == chosen[i-1]:
			return nil, entity.ErrFieldInvalid.With("options", "must not contain duplicates")
		}
	}
	return chosen, nil
}

// count adds one user's vote to r if by is 1, or removes it if by is -1.
func count(r *pb.PollResult, options []uint32, by int) {
	if len(options) > 0 {
		r.Voters += uint32(by)
	}
	for _, option := range options {
		r.Votes[option-1] += uint32(by)
	}
}

// isClosed reports whether the poll is closed. It also checks the closing time, because the timer can fire
// late.
func isClosed(poll *pb.Poll, r *pb.PollResult, now time.Time) bool {
	return r.GetClosed() || poll.ClosesAt != 0 && now.UnixMilli() >= poll.ClosesAt
}

func closeNow(tx *entity.Tx, req *pb.ClosePollRequest) (*pb.ClosePollResponse, error) {
	me, err := requireMember(tx)
	if err != nil {
		return nil, err
	}
	message, poll, err := find(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	if !conversation.IsAuthor(tx, message) && !conversation.Can(tx, me, pb.Right_DELETE_MESSAGES) {
		return nil, errNotPollAuthor
	}
	tally := tallies.Edit(tx, pb.PollTallyKey{Seq: req.Seq})
	if tally.Result.Closed {
		return &pb.ClosePollResponse{}, nil
	}
	if conversation.IsThread(tx) && me.Number == 0 && !tx.Caller().IsTenant() { // The event needs its author's row.
		if _, err := conversation.AddParticipant(tx, me.UserId); err != nil {
			return nil, err
		}
	}
	if poll.ClosesAt != 0 {
		tx.CancelTimer(timer(req.Seq), &pb.PollTimeOutRequest{})
	}
	tally.Result.Closed = true
	tally.Seq = tx.Emit(&pb.PollClosed{Seq: req.Seq})
	tallies.Put(tx, pb.PollTallyKey{Seq: req.Seq}, tally)
	return &pb.ClosePollResponse{Seq: tally.Seq}, nil
}

// timeOut closes a poll at its closing time. The event has no author.
func timeOut(tx *entity.Tx, req *pb.PollTimeOutRequest) (*pb.PollTimeOutResponse, error) {
	poll, ok := polls.Get(tx, pb.PollKey{Seq: req.Seq})
	tally := tallies.Edit(tx, pb.PollTallyKey{Seq: req.Seq})
	switch {
	case !ok || tally.Result.Closed:
		return &pb.PollTimeOutResponse{}, nil
	case !isClosed(poll, tally.Result, tx.Now()):
		tx.TellAt(timer(req.Seq), time.UnixMilli(poll.ClosesAt), req) // The timer fired early.
		return &pb.PollTimeOutResponse{}, nil
	}
	tally.Result.Closed = true
	tally.Seq = tx.EmitAnonymous(&pb.PollClosed{Seq: req.Seq})
	tallies.Put(tx, pb.PollTallyKey{Seq: req.Seq}, tally)
	return &pb.PollTimeOutResponse{}, nil
}

// onMessageRevoked deletes all rows of a poll whose message was revoked.
func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	if polls.Has(tx, pb.PollKey{Seq: gone.Seq}) {
		drop(tx, gone.Seq, gone.Seq)
	}
	return nil
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	drop(tx, conversation.FirstDeleted(tx, gone), gone.Through)
	return nil
}

// maxCancelled limits the poll timers that drop cancels. Any remaining timers fire later and do nothing.
const maxCancelled = 100

// drop deletes all rows of the polls in a range.
func drop(tx *entity.Tx, from, through uint64) {
	n := 0
	for key, poll := range polls.ScanRange(tx, pb.PollKey{Seq: from}, pb.PollKey{Seq: through + 1}) {
		n++
		if n > maxCancelled {
			break
		}
		if poll.ClosesAt != 0 {
			tx.CancelTimer(timer(key.Seq), &pb.PollTimeOutRequest{})
		}
	}
	polls.DeleteRange(tx, pb.PollKey{Seq: from}, pb.PollKey{Seq: through + 1})
	tallies.DeleteRange(tx, pb.PollTallyKey{Seq: from}, pb.PollTallyKey{Seq: through + 1})
	votes.DeleteRange(tx, pb.PollVoteKey{Seq: from}, pb.PollVoteKey{Seq: through + 1})
}
