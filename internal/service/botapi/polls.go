package botapi

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// minPollSeconds is the shortest time limit of a poll, as in Telegram.
const minPollSeconds = 5

var errPollNotFound = badRequest("message with poll to stop not found")

type sendPollParams struct {
	sendParams
	Question              string  `json:"question"`
	QuestionParseMode     string  `json:"question_parse_mode"`
	Options               []any   `json:"options"` // InputPollOption objects, or strings from older libraries
	IsAnonymous           *bool   `json:"is_anonymous"`
	Type                  string  `json:"type"`
	AllowsMultipleAnswers bool    `json:"allows_multiple_answers"`
	CorrectOptionIDs      []int32 `json:"correct_option_ids"`
	CorrectOptionID       *int32  `json:"correct_option_id"` // the predecessor of CorrectOptionIDs
	Explanation           string  `json:"explanation"`
	ExplanationParseMode  string  `json:"explanation_parse_mode"`
	OpenPeriod            int64   `json:"open_period"`
	CloseDate             int64   `json:"close_date"`
	IsClosed              bool    `json:"is_closed"`

	// These are rejected, because ignoring them would change who can vote or see the results.
	HideResultsUntilCloses bool     `json:"hide_results_until_closes"`
	MembersOnly            bool     `json:"members_only"`
	CountryCodes           []string `json:"country_codes"`
}

func sendPoll(r *request, p *sendPollParams) (*Message, error) {
	req, err := p.native()
	if err != nil {
		return nil, err
	}
	o, err := r.prepareSend(&p.sendParams)
	if err != nil {
		return nil, err
	}
	sent, err := o.sendPoll(req)
	if err != nil || !p.IsClosed {
		return sent, err
	}
	seq := uint64(sent.MessageID)
	// An error would make the bot send a duplicate.
	_, _ = call[*pb.ClosePollResponse](r, &pb.ClosePollRequest{ConversationId: o.chat.conversation, Seq: seq}) // The result shows a failure.
	return r.writtenMessage(o.chat, seq), nil
}

func (o *outgoing) sendPoll(poll *pb.CreatePollRequest) (*Message, error) {
	return o.sendWith(func(reply *pb.Reply) (uint64, error) {
		req := proto.CloneOf(poll)
		req.ConversationId = o.chat.conversation
		req.Reply = reply
		req.Silent = o.silent
		req.Markup = o.markup
		req.Anonymous = req.Anonymous && o.chat.peer == nil // In a private chat, the result reveals the vote.
		created, err := call[*pb.CreatePollResponse](o.r, req)
		return created.GetSeq(), err
	})
}

// native returns the poll without its destination. Polls have no formatting, so it only removes the markup.
func (p *sendPollParams) native() (req *pb.CreatePollRequest, err error) {
	switch {
	case p.HideResultsUntilCloses:
		return nil, unsupported("hide_results_until_closes")
	case p.MembersOnly:
		return nil, unsupported("members_only")
	case len(p.CountryCodes) > 0:
		return nil, unsupported("country_codes")
	}
	req = &pb.CreatePollRequest{Anonymous: p.IsAnonymous == nil || *p.IsAnonymous}
	if req.Question, _, err = parseText(p.Question, p.QuestionParseMode, nil); err != nil {
		return nil, err
	}
	for _, option := range p.Options {
		text, err := pollOptionText(option)
		if err != nil {
			return nil, err
		}
		req.Options = append(req.Options, text)
	}
	if p.OpenPeriod != 0 || p.CloseDate != 0 {
		seconds := cmp.Or(p.OpenPeriod, p.CloseDate-time.Now().Unix())
		req.Seconds = uint32(min(max(minPollSeconds, seconds), math.MaxUint32))
	}
	switch p.Type {
	case "", "regular":
		req.Multiple = p.AllowsMultipleAnswers
	case "quiz":
		req.Quiz, err = p.quiz()
	default:
		err = badRequest("unsupported poll type specified")
	}
	return req, err
}

func pollOptionText(option any) (string, error) {
	if text, ok := option.(string); ok {
		return text, nil
	}
	fields, _ := option.(map[string]any)
	text, _ := fields["text"].(string)
	mode, _ := fields["text_parse_mode"].(string)
	text, _, err := parseText(text, mode, nil)
	return text, err
}

func (p *sendPollParams) quiz() (*pb.PollQuiz, error) {
	quiz := &pb.PollQuiz{}
	switch {
	case len(p.CorrectOptionIDs) > 1:
		return nil, unsupported("a quiz with several correct options")
	case len(p.CorrectOptionIDs) == 1:
		quiz.Option = uint32(p.CorrectOptionIDs[0]) + 1
	case p.CorrectOptionID != nil:
		quiz.Option = uint32(*p.CorrectOptionID) + 1
	}
	var err error
	quiz.Explanation, _, err = parseText(p.Explanation, p.ExplanationParseMode, nil)
	return quiz, err
}

type stopPollParams struct {
	messageParams
	ReplyMarkup *replyMarkup `json:"reply_markup"`
}

func stopPoll(r *request, p *stopPollParams) (*Poll, error) {
	markup, err := p.ReplyMarkup.nativeInline()
	if err != nil {
		return nil, err
	}
	chat, seq, err := r.resolveMessage(p.messageParams)
	if err != nil {
		return nil, err
	}
	m, err := r.readMessage(chat, seq)
	switch {
	case m.GetPoll() == nil:
		return nil, cmp.Or[error](err, errPollNotFound)
	case m.Poll.Result.GetClosed():
		return nil, badRequest("poll has already been closed")
	}
	// The edit comes first, because it fails for another author's poll and can be repeated.
	_, err = call[*pb.EditResponse](r, &pb.EditRequest{ConversationId: chat.conversation, Seq: seq, Markup: markup})
	if err == nil {
		_, err = call[*pb.ClosePollResponse](r, &pb.ClosePollRequest{ConversationId: chat.conversation, Seq: seq})
	}
	switch {
	case hasReason(err, "edit_requires_author"):
		return nil, badRequest("poll can't be stopped")
	case err != nil:
		return nil, err
	}
	if m, err = r.readMessage(chat, seq); m == nil {
		return nil, cmp.Or[error](err, errPollNotFound)
	}
	return r.renderPoll(chat.conversation, m), nil
}

func (r *request) renderPoll(conversation uint64, m *pb.BotMessage) *Poll {
	poll := m.Poll
	out := &Poll{
		ID: r.globalID(conversation, m.Seq), Question: pollQuestion(m), Type: "regular",
		TotalVoterCount: poll.Result.GetVoters(), IsClosed: poll.Result.GetClosed(),
		IsAnonymous: poll.Anonymous, AllowsMultipleAnswers: poll.Multiple, AllowsRevoting: !poll.Quiz,
	}
	for i, votes := range poll.Result.GetVotes() {
		out.Options = append(out.Options, PollOption{PersistentID: strconv.Itoa(i), Text: poll.Options[i], VoterCount: votes})
	}
	if poll.Quiz {
		out.Type = "quiz"
	}
	if poll.Solution != nil {
		correct := poll.Solution.Option - 1
		out.CorrectOptionID = &correct
		out.CorrectOptionIDs = []uint32{correct}
		out.Explanation = poll.Solution.Explanation
	}
	if poll.ClosesAt != 0 && !out.IsClosed {
		out.OpenPeriod = (poll.ClosesAt - m.At) / 1000
		out.CloseDate = poll.ClosesAt / 1000
	}
	return out
}

// pollQuestion returns the start of a poll's text, which its only entity marks.
func pollQuestion(m *pb.BotMessage) string {
	text := m.Sent.Content.GetText()
	return sliceUTF16(text.Text, 0, int(text.Entities[0].Length))
}

func renderPollAnswer(v *view, u *pb.BotUpdate) (*Update, error) {
	answer := &PollAnswer{PollID: v.r.globalID(u.ConversationId, u.Seq), User: v.user(u.User), OptionIDs: []uint32{}, OptionPersistentIDs: []string{}}
	if answer.User == nil || v.messages[messageKey{u.ConversationId, u.Seq}] == nil {
		return nil, nil
	}
	for _, option := range u.PollOptions {
		answer.OptionIDs = append(answer.OptionIDs, option-1)
		answer.OptionPersistentIDs = append(answer.OptionPersistentIDs, strconv.Itoa(int(option-1)))
	}
	return &Update{PollAnswer: answer}, nil
}
