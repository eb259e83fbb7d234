package assistants

import (
	"cmp"
	"slices"
	"strings"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

const (
	// defaultReadBytes and maxReadBytes bound the text that one Read returns, and maxPassageBytes that of one message in it.
	defaultReadBytes, maxReadBytes, maxPassageBytes = 32 << 10, 512 << 10, 4 << 10
	// defaultScanned bounds the messages at which one Read or Talk looks, and maxScanned those of a Read that wants more.
	defaultScanned, maxScanned = 300, 500
	// maxThreads bounds the posts whose comments one Read looks at, and maxComments those of each. maxEffort bounds the comments
	// of all, together with the people who are asked, so that the queries stay far below query_asks.
	maxThreads, maxComments, maxEffort = 100, 100, 800
	// maxDates bounds the dates of a meetup that a model is shown.
	maxDates = 4
	// maxTurns and maxTalkBytes bound the earlier talk that a model is shown.
	maxTurns, maxTalkBytes = 10, 16 << 10
)

// visibleMessage is a message that the caller may read.
type visibleMessage struct {
	*entity.Event
	sent *pb.MessageSent
}

// history leaves out questions that were edited or refused, so that nothing gets to the model past the reviewer.
func history(v *entity.View, req *pb.AssistantHistoryRequest) (*pb.AssistantHistoryResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	e, question, err := conversation.Message(v, req.Question)
	switch {
	case err != nil:
		return nil, err
	case e.By != v.Caller().User || question.Forwarded != nil || conversation.PlainText(question.Content) == "":
		return nil, entity.Errorf(entity.NotFound, "there is no message %d", req.Question)
	}
	egress := conversation.NewEgressFilter(v)
	resp := &pb.AssistantHistoryResponse{
		Question: egress.RedactedText(question.Content), Ephemeral: egress.CheckRetention(e.Seq, question) != nil, Caption: question.Content.GetText() == nil,
	}
	if conversation.Of(v).Type == pb.Conversation_GROUP {
		resp.ReplyTo = question.ReplyTo
		return resp, nil
	}
	var talked []visibleMessage
	earlier, _ := latest(v, req.Question, 0, defaultScanned)
	fresh := true // Only forwarded messages have come since.
	for _, s := range earlier {
		switch fresh = fresh && s.sent.Forwarded != nil; {
		case s.sent.Forwarded != nil && (!fresh || len(resp.Forwarded) == maxTurns), egress.Check(s.Event, s.sent) != nil:
		case s.sent.Forwarded == nil:
			talked = append(talked, s)
		default:
			resp.Forwarded = slices.Insert(resp.Forwarded, 0, passageText(egress, s))
			resp.Authors = append(resp.Authors, egress.Authors(s.Event, s.sent)...)
		}
	}
	resp.Turns = turns(v, egress, talked)
	return resp, nil
}

// turns pairs the answers among some messages, which come the latest first, with their questions.
func turns(v *entity.View, egress *conversation.EgressFilter, talked []visibleMessage) (all []*pb.HistoryTurn) {
	room := maxTalkBytes
	for _, answer := range talked {
		label := answer.sent.Generated
		i := slices.IndexFunc(talked, func(s visibleMessage) bool { return s.Seq == answer.sent.ReplyTo })
		if label == nil || label.Notice || i < 0 || talked[i].sent.Edited != 0 {
			continue
		}
		r, _ := receipts.Get(v, pb.AnswerReceiptKey{Seq: answer.Seq})
		turn := &pb.HistoryTurn{
			Question: egress.RedactedText(talked[i].sent.Content), Answer: conversation.PlainText(answer.sent.Content),
			Grants: r.GetGrants(), Forwarded: r.GetForwarded(), Authors: r.GetAuthors(),
		}
		if room -= len(turn.Question) + len(turn.Answer); room < 0 || len(all) == maxTurns {
			break
		}
		all = append(all, turn)
	}
	slices.Reverse(all)
	return all
}

func read(v *entity.View, req *pb.ReadPassagesRequest) (*pb.ReadPassagesResponse, error) {
	me, err := conversation.RequireReader(v)
	visits := err != nil && len(req.Seqs) > 0 && conversation.NewReader(v, v.Caller()).CanVisit()
	if err != nil && !visits {
		return nil, err
	}
	resp, below := &pb.ReadPassagesResponse{}, v.Head().Seq+1
	if req.Before > 0 {
		below = v.FirstSince(req.Before)
	}
	switch {
	case visits:
		addPassages(v, nil, req, public(v, req.Seqs), resp)
	case len(req.Seqs) > 0:
		addPassages(v, me, req, chosen(v, req.Seqs), resp)
	case req.Comments:
		readComments(v, req, below, resp)
	case conversation.IsThread(v):
		found, looked := latest(v, below, req.Since, maxComments)
		resp.Partial = looked > maxComments
		resp.Cost = uint32(looked + addPassages(v, me, req, found, resp))
	default:
		most := max(defaultScanned, budgetOf(req).messages)
		found, looked := latest(v, below, req.Since, most)
		resp.Partial, resp.Discussed = looked > most, hasComments(v, below)
		addPassages(v, me, req, found, resp)
	}
	slices.Reverse(resp.Passages)
	if _, here := conversation.Member(v, v.Caller().User); here && len(resp.Passages) > 0 { // It may have been renamed since they have left.
		resp.Name = conversation.Of(v).Name
	}
	return resp, nil
}

// replyBudget is the remaining capacity of a reply.
type replyBudget struct{ messages, bytes int }

func budgetOf(req *pb.ReadPassagesRequest) replyBudget {
	return replyBudget{int(min(cmp.Or(req.Max, defaultScanned), maxScanned)), int(min(cmp.Or(req.Bytes, defaultReadBytes), maxReadBytes))}
}

// take reports whether there was room for one more text.
func (r *replyBudget) take(text string) bool {
	r.messages, r.bytes = r.messages-1, r.bytes-len(text)
	return r.messages >= 0 && r.bytes >= 0
}

// addPassages adds those of some messages to a reply that may leave, as far as they fit. It returns how many queries it has made about people.
func addPassages(v *entity.View, me *pb.Member, req *pb.ReadPassagesRequest, found []visibleMessage, resp *pb.ReadPassagesResponse) int {
	if len(found) == 0 {
		return 0
	}
	egress, room := conversation.NewEgressFilter(v), budgetOf(req)
	for _, s := range found {
		if req.ForAll && s.Seq < conversation.Of(v).LatestFrom || lacksGrant(v, me, s, req.Grants) || egress.Check(s.Event, s.sent) != nil {
			resp.LeftOut++
			continue
		}
		p := &pb.Passage{Seq: s.Seq, At: s.At, From: egress.Author(s.Event), Own: s.By == v.Caller().User, Text: passageText(egress, s)}
		if !room.take(p.Text) {
			resp.Partial = true
			break
		}
		p.Authors = egress.Authors(s.Event, s.sent)
		p.Dates, p.Zone = datesOf(v, s.Seq)
		resp.Passages = append(resp.Passages, p)
	}
	return egress.QueryCount()
}

// passageText returns the text of a message, with its link.
func passageText(egress *conversation.EgressFilter, s visibleMessage) string {
	text := egress.RedactedText(s.sent.Content)
	if link := linkOf(s.sent.Content); link != nil {
		text = strings.TrimSpace(text + "\n" + strings.TrimSpace(link.Title+" "+link.Url))
	}
	return entity.Truncate(text, maxPassageBytes)
}

func linkOf(c *pb.Content) *pb.Link { return cmp.Or(c.GetLink(), c.GetPost().GetLink()) }

// datesOf returns the next dates of the meetup at a seq, or else its last. Its place is never shown.
func datesOf(v *entity.View, seq uint64) (dates []*pb.PassageDate, zone string) {
	if !conversation.HasPosts(v) {
		return nil, ""
	}
	g, _ := conversation.Meetups.Get(v, pb.MeetupKey{Seq: seq})
	for i, d := range g.GetDates() {
		if len(dates) < maxDates && (d.EndsAt > v.Now().UnixMilli() || i == len(g.Dates)-1) {
			dates = append(dates, &pb.PassageDate{StartsAt: d.StartsAt, EndsAt: d.EndsAt, Cancelled: conversation.IsDateCancelled(v, d)})
		}
	}
	return dates, g.GetZone()
}

// hasComments reports whether a post below a seq has had a comment.
func hasComments(v *entity.View, below uint64) bool {
	for range conversation.Commented.ScanBefore(v, pb.CommentedPostKey{Seq: below}) {
		return true
	}
	return false
}

// readComments has the threads of the latest posts read, also of those before the range, and keeps the latest comments of all.
// Each thread decides for itself what the caller may read, and what may leave.
func readComments(v *entity.View, req *pb.ReadPassagesRequest, below uint64, resp *pb.ReadPassagesResponse) {
	scope, looked, threads, effort := v.ReadScope(v.Caller()), 0, 0, uint32(0)
	for key := range conversation.Commented.ScanBefore(v, pb.CommentedPostKey{Seq: below}) {
		if looked++; looked > defaultScanned || threads == maxThreads || effort >= maxEffort {
			resp.Partial = resp.Partial || effort >= maxEffort || key.Seq >= v.FirstSince(req.Since)
			break
		}
		if !scope.Allows(key.Seq) {
			continue
		}
		one := req.CloneVT()
		one.ConversationId, one.Comments = v.ThreadNumber(v.Self().ID, key.Seq), false
		read, _ := entity.Ask[*pb.ReadPassagesResponse](v, one) // A damaged thread hides no other one.
		threads, effort = threads+1, effort+read.GetCost()
		resp.LeftOut, resp.Partial = resp.LeftOut+read.GetLeftOut(), resp.Partial || read.GetPartial()
		for _, p := range slices.Backward(read.GetPassages()) {
			p = p.CloneVT()
			p.Thread, p.Post = one.ConversationId, key.Seq
			resp.Passages = append(resp.Passages, p)
		}
	}
	slices.SortStableFunc(resp.Passages, func(a, b *pb.Passage) int { return cmp.Compare(b.At, a.At) })
	room := budgetOf(req)
	if full := slices.IndexFunc(resp.Passages, func(p *pb.Passage) bool { return !room.take(p.Text) }); full >= 0 {
		resp.Passages, resp.Partial = resp.Passages[:full], true
	}
}

// lacksGrant reports whether a message is an answer that rests on a grant which the question lacks: one that has ended, or that
// of somebody else, whom its authors may have allowed more.
func lacksGrant(v *entity.View, me *pb.Member, s visibleMessage, held []uint64) bool {
	if s.sent.Generated == nil {
		return false
	}
	r, ok := receipts.Get(v, pb.AnswerReceiptKey{Seq: s.Seq})
	if !ok { // The message is a copy, or has nothing from a model.
		return s.sent.Forwarded == nil && !s.sent.Generated.Notice
	}
	return slices.ContainsFunc(r.Grants, func(id uint64) bool { return r.Asker != me.GetNumber() || !slices.Contains(held, id) })
}

// latest returns the messages with words below a seq and since a time that the caller may read, the latest first, and at
// how many it has looked. If that is above most, there are more.
func latest(v *entity.View, below uint64, since int64, most int) (found []visibleMessage, looked int) {
	scope := v.ReadScope(v.Caller())
	for _, in := range slices.Backward(scope.Intervals) {
		start := below
		if in.Through != 0 {
			start = min(below, in.Through+1)
		}
		v.MessagesBefore(start, func(e *entity.Event) bool {
			if e.Seq < in.From || e.At < since {
				return false
			}
			if looked++; looked <= most {
				found = appendVisible(found, v.Visible(e, scope))
			}
			return looked <= most
		})
	}
	return found, looked
}

// chosen returns those of some messages that the caller may read, the latest first.
func chosen(v *entity.View, seqs []uint64) (found []visibleMessage) {
	scope := v.ReadScope(v.Caller())
	for _, e := range eventsAt(v, seqs) {
		found = appendVisible(found, v.Visible(e, scope))
	}
	return found
}

// public is chosen for somebody who is not a member, and so reads only public posts.
func public(v *entity.View, seqs []uint64) (found []visibleMessage) {
	reader := conversation.NewReader(v, v.Caller())
	for _, e := range eventsAt(v, seqs) {
		if reader.CanRead(e) {
			found = appendVisible(found, e)
		}
	}
	return found
}

// eventsAt returns the events with some seqs, each once and the latest first. It does not decide who may read them.
func eventsAt(v *entity.View, seqs []uint64) (events []*entity.Event) {
	for _, seq := range slices.Backward(slices.Compact(slices.Sorted(slices.Values(seqs[:min(len(seqs), defaultScanned)])))) {
		if e := v.Event(seq); e != nil {
			events = append(events, e)
		}
	}
	return events
}

func appendVisible(found []visibleMessage, e *entity.Event) []visibleMessage {
	if e == nil {
		return found
	}
	if sent, ok := e.Body.(*pb.MessageSent); ok && (conversation.PlainText(sent.Content) != "" || linkOf(sent.Content) != nil) {
		return append(found, visibleMessage{e, sent})
	}
	return found
}

// allows runs on the person who has written or is mentioned.
func allows(v *entity.View, req *pb.AllowsShowingRequest) (*pb.AllowsShowingResponse, error) {
	if a := v.Policy().Assistant(req.UserId); a != nil {
		return &pb.AllowsShowingResponse{Yes: true, FirstName: a.Name}, nil
	}
	other := user.Requester{Caller: v.Caller(), Acquainted: req.Acquainted}
	if !other.Acquainted && user.AudienceOf(v, pb.PrivacyAction_SHOW_TO_ASSISTANT) == pb.Audience_ACQUAINTED { // Few choose that, so this saves a row.
		other.Acquainted = user.HasDirect(v, other.Caller)
	}
	if user.RequireKnown(v, req.UserId) != nil || !user.May(v, other, pb.PrivacyAction_SHOW_TO_ASSISTANT).Allowed {
		return &pb.AllowsShowingResponse{}, nil
	}
	profile, _ := user.Profiles.Get(v)
	return &pb.AllowsShowingResponse{Yes: true, FirstName: profile.GetFirstName()}, nil
}

func authorAllows(v *entity.View, req *pb.QuotedAuthor) (*pb.AuthorAllowsResponse, error) {
	return &pb.AuthorAllowsResponse{Yes: conversation.NewEgressFilter(v).Allows(req)}, nil
}
