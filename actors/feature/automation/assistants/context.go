package assistants

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// defaultReadBytes and maxReadBytes limit the total text that one Read returns. maxPassageBytes limits
	// the text of each message.
	defaultReadBytes, maxReadBytes, maxPassageBytes = 32 << 10, 512 << 10, 4 << 10
	// defaultScanned limits the messages that one Read or History call scans. A Read can raise the limit
	// to maxScanned.
	defaultScanned, maxScanned = 300, 500
	// One Read scans the comments of at most maxThreads posts, and at most maxComments per post. maxEffort
	// limits the total of comments scanned and users queried, to stay well below query_asks.
	maxThreads, maxComments, maxEffort = 100, 100, 800
	// maxDates limits how many dates of a meetup are sent to the model.
	maxDates = 4
	// maxTurns and maxHistoryBytes limit the chat history that is sent to the model.
	maxTurns, maxHistoryBytes = 10, 16 << 10
)

// visibleMessage is a message that the caller may read.
type visibleMessage struct {
	*entity.Event
	sent *pb.MessageSent
}

func eventsOf(messages []visibleMessage) iter.Seq[*entity.Event] {
	return func(yield func(*entity.Event) bool) {
		for _, m := range messages {
			if !yield(m.Event) {
				return
			}
		}
	}
}

// history omits earlier questions that were edited or rejected, because they would let text reach the
// model without passing moderation.
func history(v *entity.View, req *pb.AssistantHistoryRequest) (*pb.AssistantHistoryResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	e, question, err := conversation.Message(v, req.Question)
	switch {
	case err != nil:
		return nil, err
	case e.By != v.Caller().User || question.Forwarded != nil || conversation.PlainText(question.Content) == "":
		return nil, conversation.ErrMessageNotFound.With(req.Question)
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
	egress.Prefetch(eventsOf(earlier), len(earlier))
	fresh := true // True while only forwarded messages separate s from the question.
	for _, s := range earlier {
		fresh = fresh && s.sent.Forwarded != nil
		switch {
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

// turns pairs each answer in talked with its question. The input is newest first, and the result is oldest
// first.
func turns(v *entity.View, egress *conversation.EgressFilter, talked []visibleMessage) (all []*pb.HistoryTurn) {
	room := maxHistoryBytes
	for _, answer := range talked {
		label := answer.sent.Generated
		i := slices.IndexFunc(talked, func(s visibleMessage) bool { return s.Seq == answer.sent.ReplyTo })
		if !conversation.IsAnswer(answer.sent) || label.Notice || i < 0 || talked[i].sent.EditedAt != 0 {
			continue
		}
		r, _ := receipts.Get(v, pb.AnswerReceiptKey{Seq: answer.Seq})
		turn := &pb.HistoryTurn{
			Question: egress.RedactedText(talked[i].sent.Content), Answer: conversation.PlainText(answer.sent.Content),
			Grants: r.GetGrants(), Forwarded: r.GetForwarded(), Authors: dependencies(r),
		}
		room -= len(turn.Question) + len(turn.Answer)
		if room < 0 || len(all) == maxTurns {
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
	resp := &pb.ReadPassagesResponse{}
	below := v.Head().Seq + 1
	if req.Before > 0 {
		below = v.FirstSince(req.Before)
	}
	if req.BeforeSeq > 0 {
		below = min(below, req.BeforeSeq)
	}
	switch {
	case visits:
		addPassages(v, nil, req, public(v, req.Seqs), resp)
	case req.Comments && len(req.Seqs) == 1:
		return readThreadPage(v, req)
	case len(req.Seqs) > 0:
		addPassages(v, me, req, chosen(v, req.Seqs), resp)
	case req.Comments:
		readComments(v, req, below, resp)
	case conversation.IsThread(v):
		found, looked, next := latestAfter(v, 0, below, req.Since, maxComments)
		resp.Partial = looked > maxComments
		resp.NextBeforeSeq = next
		resp.Cost = uint32(looked + addPassages(v, me, req, found, resp))
	default:
		most := max(defaultScanned, budgetOf(req).messages)
		found, looked, next := latestAfter(v, readThrough(v, me, req), below, req.Since, most)
		resp.Partial = looked > most
		resp.NextBeforeSeq = next
		resp.Discussed = !req.Unread && req.BeforeSeq == 0 && hasComments(v, below) // A page lists its threads instead.
		addPassages(v, me, req, found, resp)
	}
	if req.BeforeSeq == 0 {
		resp.NextBeforeSeq = 0
	}
	slices.Reverse(resp.Passages)
	if _, here := conversation.Member(v, v.Caller().User); here && len(resp.Passages) > 0 { // Former members must not see a newer name.
		resp.Name = conversation.Of(v).Name
	}
	if req.BeforeSeq > 0 && len(req.Seqs) == 0 && !req.Comments && !req.Unread {
		resp.Passages = append(resp.Passages, threadsOfPage(v, req.Since, resp.NextBeforeSeq, below)...)
	}
	return resp, nil
}

// threadsOfPage returns a passage with only Thread and Post for each readable message in [from, below) that has a thread,
// oldest first. That includes the messages that the page omits, such as a photo without a caption.
func threadsOfPage(v *entity.View, since int64, from, below uint64) (threads []*pb.Passage) {
	if !hasComments(v, below) {
		return nil
	}
	scope := v.ReadScope(v.Caller())
	for e := range conversation.ScanIntervals(v, scope, below) {
		if e.Seq < from || e.At < since {
			break
		}
		if conversation.Commented.Has(v, pb.CommentedPostKey{Seq: e.Seq}) && v.Visible(e, scope) != nil {
			threads = append(threads, &pb.Passage{Thread: v.ThreadNumber(v.Self().ID, e.Seq), Post: e.Seq})
		}
	}
	slices.Reverse(threads)
	return threads
}

// readThreadPage returns the comments on the message req.Seqs[0]. BeforeSeq and NextBeforeSeq are seqs of its thread.
func readThreadPage(v *entity.View, req *pb.ReadPassagesRequest) (*pb.ReadPassagesResponse, error) {
	root := req.Seqs[0]
	readable := v.ReadScope(v.Caller()).Allows(root) && (!req.ForAll || allReadThread(v, root))
	if !readable || !conversation.Commented.Has(v, pb.CommentedPostKey{Seq: root}) {
		return &pb.ReadPassagesResponse{}, nil
	}
	one := proto.CloneOf(req)
	one.ConversationId = v.ThreadNumber(v.Self().ID, root)
	one.Comments = false
	one.Seqs = nil
	page, err := entity.Ask[*pb.ReadPassagesResponse](v, one)
	if err != nil {
		return nil, err
	}
	page = proto.CloneOf(page)
	for _, p := range page.Passages {
		p.Thread = one.ConversationId
		p.Post = root
	}
	return page, nil
}

// readThrough returns the seq of the last message that req skips as read, or 0.
func readThrough(v *entity.View, me *pb.Member, req *pb.ReadPassagesRequest) uint64 {
	if !req.Unread {
		return 0
	}
	return conversation.ReadPosition(v, me).Seq
}

// replyBudget is the remaining capacity of a response.
type replyBudget struct{ messages, bytes int }

func budgetOf(req *pb.ReadPassagesRequest) replyBudget {
	return replyBudget{int(min(cmp.Or(req.Max, defaultScanned), maxScanned)), int(min(cmp.Or(req.Bytes, defaultReadBytes), maxReadBytes))}
}

// take charges text to the budget and reports whether it fits.
func (r *replyBudget) take(text string) bool {
	r.messages = r.messages - 1
	r.bytes = r.bytes - len(text)
	return r.messages >= 0 && r.bytes >= 0
}

// addPassages appends the messages that pass the egress filter to resp, until the budget runs out. It
// returns the number of privacy queries that it made.
func addPassages(v *entity.View, me *pb.Member, req *pb.ReadPassagesRequest, found []visibleMessage, resp *pb.ReadPassagesResponse) int {
	if len(found) == 0 {
		return 0
	}
	egress := conversation.NewEgressFilter(v)
	room := budgetOf(req)
	egress.Prefetch(eventsOf(found), len(found))
	for _, s := range found {
		if req.ForAll && s.Seq < max(conversation.Of(v).LatestFrom, conversation.Of(v).PublicFrom) ||
			lacksGrant(v, me, s, req.Grants) || egress.Check(s.Event, s.sent) != nil {
			resp.LeftOut++
			continue
		}
		p := &pb.Passage{Seq: s.Seq, At: s.At, From: egress.Author(s.Event), Own: s.By == v.Caller().User, Text: passageText(egress, s)}
		if !room.take(p.Text) {
			resp.Partial = true
			resp.NextBeforeSeq = s.Seq + 1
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
	if link := conversation.LinkOf(s.sent.Content); link != nil {
		text = strings.TrimSpace(text + "\n" + strings.TrimSpace(link.Title+" "+link.Url))
	}
	return entity.Truncate(text, maxPassageBytes)
}

// datesOf returns the upcoming dates of the meetup at seq, or its last date if all have passed. The
// meetup's location is never sent to a model.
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

// hasComments reports whether any post with a seq less than below has ever had a comment.
func hasComments(v *entity.View, below uint64) bool {
	for range conversation.ThreadsOf(v, below) {
		return true
	}
	return false
}

// readComments collects the newest comments from the threads of recent posts, including posts that predate
// the time range. Each thread applies its own access checks and egress filter.
func readComments(v *entity.View, req *pb.ReadPassagesRequest, below uint64, resp *pb.ReadPassagesResponse) {
	scope := v.ReadScope(v.Caller())
	looked := 0
	threads := 0
	effort := uint32(0)
	prefetchThreads(v, scope, req, below)
	for root, thread := range conversation.ThreadsOf(v, below) {
		looked++
		if looked > defaultScanned || threads == maxThreads || effort >= maxEffort {
			resp.Partial = resp.Partial || effort >= maxEffort || root >= v.FirstSince(req.Since)
			break
		}
		if !scope.Allows(root) || req.ForAll && !allReadThread(v, root) {
			continue
		}
		read := readThread(v, req, thread)
		threads = threads + 1
		effort = effort + read.GetCost()
		resp.LeftOut = resp.LeftOut + read.GetLeftOut()
		resp.Partial = resp.Partial || read.GetPartial()
		for _, p := range slices.Backward(read.GetPassages()) {
			p = proto.CloneOf(p)
			p.Thread = thread
			p.Post = root
			resp.Passages = append(resp.Passages, p)
		}
	}
	slices.SortStableFunc(resp.Passages, func(a, b *pb.Passage) int { return cmp.Compare(b.At, a.At) })
	room := budgetOf(req)
	if full := slices.IndexFunc(resp.Passages, func(p *pb.Passage) bool { return !room.take(p.Text) }); full >= 0 {
		resp.Passages = resp.Passages[:full]
		resp.Partial = true
	}
}

// allReadThread reports whether everyone who will see an answer can read the thread of root. A public group's visitors
// can read no thread.
func allReadThread(v *entity.View, root uint64) bool {
	return root >= max(conversation.Of(v).LatestFrom, conversation.Of(v).PublicFrom) && !conversation.IsPublic(v)
}

// prefetchThreads prefetches the asks of readComments.
func prefetchThreads(v *entity.View, scope entity.ReadScope, req *pb.ReadPassagesRequest, below uint64) {
	var visible []uint64
	entity.Prefetch2(v, conversation.ThreadsOf(v, below), defaultScanned, func(root, _ uint64) {
		if scope.Allows(root) {
			visible = append(visible, root)
		}
	})
	slices.Sort(visible)
	entity.Prefetch2(v, slices.Backward(visible), maxThreads, func(_ int, post uint64) { readThread(v, req, v.ThreadNumber(v.Self().ID, post)) })
}

// readThread returns nil if the thread is damaged, so that the other threads can still be read.
func readThread(v *entity.View, req *pb.ReadPassagesRequest, thread uint64) *pb.ReadPassagesResponse {
	one := proto.CloneOf(req)
	one.ConversationId = thread
	one.Comments = false
	one.BeforeSeq = 0
	return entity.AskOptional[*pb.ReadPassagesResponse](v, one)
}

// lacksGrant reports whether s is an earlier answer based on a grant that the current question does not
// hold. The grant may have expired, or may belong to another user to whom the quoted authors gave more
// access.
func lacksGrant(v *entity.View, me *pb.Member, s visibleMessage, held []uint64) bool {
	if !conversation.IsAnswer(s.sent) {
		return false
	}
	r, ok := receipts.Get(v, pb.AnswerReceiptKey{Seq: s.Seq})
	if !ok { // Forwarded copies and fallback notices have no receipt.
		return s.sent.Forwarded == nil && !s.sent.Generated.Notice
	}
	return slices.ContainsFunc(r.Grants, func(id uint64) bool { return r.Asker != me.GetNumber() || !slices.Contains(held, id) })
}

// latest returns the messages with text that the caller can read, newest first, with seqs less than below
// and times no earlier than since. looked is the number of messages scanned; it is greater than most if
// the scan was cut short.
func latest(v *entity.View, below uint64, since int64, most int) (found []visibleMessage, looked int) {
	found, looked, _ = latestAfter(v, 0, below, since, most)
	return found, looked
}

// latestAfter is like latest for the seqs greater than after. If the scan was cut short, next is the value of below that
// continues it.
func latestAfter(v *entity.View, after, below uint64, since int64, most int) (found []visibleMessage, looked int, next uint64) {
	scope := v.ReadScope(v.Caller())
	recent := func(yield func(*entity.Event) bool) {
		for e := range conversation.ScanIntervals(v, scope, below) {
			if e.At < since || e.Seq <= after || !yield(e) {
				return
			}
		}
	}
	v.PrefetchVisible(scope, recent, most)
	for e := range recent {
		looked++
		if looked > most {
			return found, looked, e.Seq + 1
		}
		found = appendVisible(found, v.Visible(e, scope))
	}
	return found, looked, 0
}

// chosen returns the messages at seqs that the caller can read, newest first.
func chosen(v *entity.View, seqs []uint64) (found []visibleMessage) {
	scope := v.ReadScope(v.Caller())
	events := eventsAt(v, seqs)
	v.PrefetchVisible(scope, slices.Values(events), len(events))
	for _, e := range events {
		found = appendVisible(found, v.Visible(e, scope))
	}
	return found
}

// public is like chosen for a non-member, who can read only public posts.
func public(v *entity.View, seqs []uint64) (found []visibleMessage) {
	for _, e := range conversation.NewReader(v, v.Caller()).Filter(eventsAt(v, seqs)) {
		found = appendVisible(found, e)
	}
	return found
}

// eventsAt returns the events at seqs, deduplicated and newest first. It does not check access.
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
	if sent, ok := e.Body.(*pb.MessageSent); ok && (conversation.PlainText(sent.Content) != "" || conversation.LinkOf(sent.Content) != nil) {
		return append(found, visibleMessage{e, sent})
	}
	return found
}

// allows runs on the entity of a message's author or of a mentioned user.
func allows(v *entity.View, req *pb.AllowsShowingRequest) (*pb.AllowsShowingResponse, error) {
	if a := v.Policy().Assistant(req.UserId); a != nil {
		return &pb.AllowsShowingResponse{Yes: true, FirstName: a.Name}, nil
	}
	other := user.Requester{Caller: v.Caller(), Acquainted: req.Acquainted}
	// This setting is rare, so the read is usually skipped.
	if !other.Acquainted && user.AudienceOf(v, pb.PrivacyAction_SHOW_TO_ASSISTANT) == pb.Audience_ACQUAINTED {
		other.Acquainted = user.HasDirect(v, other.Caller)
	}
	if user.RequireKnown(v, req.UserId) != nil || !user.May(v, other, pb.PrivacyAction_SHOW_TO_ASSISTANT).Allowed {
		return &pb.AllowsShowingResponse{}, nil
	}
	profile, _ := user.Profiles.Get(v)
	return &pb.AllowsShowingResponse{Yes: true, FirstName: firstWord(profile.GetFirstName())}, nil
}

// firstWord returns a name up to its first space. Sign-up has one name field, so a first name often holds a full name.
func firstWord(name string) string {
	for word := range strings.FieldsSeq(name) {
		return word
	}
	return ""
}

func authorAllows(v *entity.View, req *pb.QuotedAuthor) (*pb.AuthorAllowsResponse, error) {
	return &pb.AuthorAllowsResponse{Yes: conversation.NewEgressFilter(v).Allows(req)}, nil
}
