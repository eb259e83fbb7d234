// Package reactions implements emoji reactions to messages.
package reactions

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.mau.fi/util/variationselector"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Feature implements the Reactions service.
var Feature = entity.Feature{Name: "reactions", Parts: []entity.Part{
	entity.Command(react),
	entity.Define("reactions", conversation.ImportHook(onImported)),
	entity.Query(list),
	entity.Query(actors),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),
	entity.Verify(pb.Kind_CONVERSATION, check),
}}

var (
	maxByUser = policy.NewInt("max_reactions_by_user", 3, policy.Setting[int]{Unit: "reactions", Min: 1, Max: 20,
		About: "limits the number of reactions that one user can add to a message. The default matches Telegram."})
	maxByMessage = policy.NewInt("max_reactions_by_message", 11, policy.Setting[int]{Unit: "reactions", Min: 1, Max: 100,
		About: "limits the number of distinct reactions on a message. The default matches Telegram."})
)

const (
	// maxEmojiBytes limits the size of a reaction. A family emoji with skin tones takes 41 bytes, and apps
	// may use names for custom emoji.
	maxEmojiBytes = 64
	// shownActors limits the users listed with each count.
	shownActors = 3
	// maxRecounted limits the reactions that one query recounts for a viewer with a gap in their
	// membership, which takes a few milliseconds. Reactions beyond the limit are omitted.
	maxRecounted = 1000
)

func react(tx *entity.Tx, req *pb.ReactRequest) (*pb.ReactResponse, error) {
	me, err := conversation.Require(tx, pb.Right_REACT)
	if err != nil && len(req.Emoji) == 0 && entity.Public(err).Code == entity.Denied { // Removing reactions requires no right.
		me, err = conversation.RequireChatMember(tx)
	}
	if err != nil {
		return nil, err
	}
	_, sent, err := conversation.Message(tx, req.Seq)
	switch {
	case err != nil:
		return nil, err
	case sent.Revoked:
		return nil, conversation.ErrRevoked.With(req.Seq)
	}
	emoji := make([]string, len(req.Emoji))
	for i, e := range req.Emoji {
		emoji[i] = normalizeEmoji(e)
	}
	if err := validate(tx.Policy(), emoji); err != nil {
		return nil, err
	}
	onlyLikes := conversation.HasPerReaderVisibility(tx) && !conversation.IsChatThread(tx)
	if onlyLikes && slices.ContainsFunc(emoji, func(e string) bool { return e != conversation.Like }) {
		return nil, errOnlyLikesAllowed.With(conversation.Like)
	}
	key := pb.ReactionKey{Seq: req.Seq, Member: me.Number}
	old, _ := conversation.Reactions.Get(tx, key)
	if slices.Equal(old.GetEmoji(), emoji) {
		return &pb.ReactResponse{}, nil
	}
	changed := tx.Head().Seq
	quiet := conversation.Of(tx).Type == pb.Conversation_TRIBE // Avoid fanning out every like to all subscribed clients.
	if !quiet {
		changed++ // The seq of the event that is emitted below.
	}
	all, err := count(tx, req.Seq, changed, me.Number, old.GetEmoji(), emoji)
	if err != nil {
		return nil, err
	}
	if len(emoji) == 0 {
		conversation.Reactions.Delete(tx, key)
	} else {
		conversation.Reactions.Put(tx, key, &pb.Reaction{Emoji: emoji, At: tx.Now().UnixMilli(), Seq: changed})
	}
	switch {
	case conversation.Of(tx).ParentType == pb.Conversation_CHANNEL: // Reacting must not reveal a subscriber.
		tx.EmitAnonymous(&pb.Reacted{Seq: req.Seq})
	case !quiet:
		tx.Emit(&pb.Reacted{Seq: req.Seq})
	}
	if conversation.AllMayRead(tx, req.Seq) {
		tx.Signal(&pb.ReactionCountsChanged{Seq: req.Seq, Counts: show(tx, all, false)})
	}
	return &pb.ReactResponse{Seq: changed}, nil
}

// normalizeEmoji returns the fully-qualified form of an emoji (UTS 51), so that spellings that differ
// only in variation selectors are one reaction. Other text is unchanged.
func normalizeEmoji(emoji string) string {
	const textPresentation = "\ufe0e"
	return variationselector.FullyQualify(strings.ReplaceAll(emoji, textPresentation, ""))
}

func validate(p *policy.Policy, emoji []string) error {
	if len(emoji) > maxByUser.Of(p) {
		return errTooManyReactions.With(maxByUser.Of(p))
	}
	for i, e := range emoji {
		switch {
		case e == "" || len(e) > maxEmojiBytes:
			return entity.ErrFieldInvalid.With("emoji", "must be 1 to "+strconv.Itoa(maxEmojiBytes)+" bytes long")
		case hasSpace(e):
			return entity.ErrFieldInvalid.With("emoji", "must not contain spaces or control characters")
		case !anyText.Of(p) && containsText(e):
			return errReactionNotEmoji
		case slices.Contains(emoji[:i], e):
			return entity.ErrFieldInvalid.With("emoji", "must not contain duplicates")
		}
	}
	return nil
}

var anyText = policy.NewBool("reactions_of_any_text", false, policy.Setting[bool]{
	Profiles: map[string]bool{"easemob": true, "dev": true, "bench": true},
	About: "allows letters and digits in reactions, for apps that refer to custom emoji by name. If false, subscribers cannot " +
		"use reactions to write text under a post."})

// containsText reports whether s is anything other than a single emoji. Letters and digits count as text,
// except for keycaps and ℹ.
func containsText(s string) bool {
	const keycap = "\u20e3"
	s = strings.ReplaceAll(s, "\ufe0f", "")
	if s == "ℹ" || len(s) > 0 && s[1:] == keycap {
		return false
	}
	return strings.ContainsFunc(s, func(r rune) bool { return unicode.In(r, unicode.L, unicode.N) }) || !oneEmoji(s)
}

// oneEmoji reports whether s is a flag, a single symbol, or a ZWJ sequence of pictographs. Circled and
// squared letters are not pictographs.
func oneEmoji(s string) bool {
	const maxJoined, maxTags = 4, 7 // enough for a family and a subdivision flag
	within := func(first, last rune) func(rune) bool { return func(r rune) bool { return r >= first && r <= last } }
	if tags, ok := strings.CutPrefix(s, "🏴"); ok && strings.TrimFunc(tags, within(0xE0020, 0xE007F)) == "" {
		return utf8.RuneCountInString(tags) <= maxTags
	}
	if utf8.RuneCountInString(s) == 2 && strings.TrimFunc(s, within(0x1F1E6, 0x1F1FF)) == "" {
		return true
	}
	parts := strings.Split(s, "\u200d")
	for _, part := range parts {
		r, size := utf8.DecodeRuneInString(part)
		tone := part[size:]
		pictograph := r == '↔' || r == '↕' || r == '⬛' || within(0x2600, 0x27BF)(r) || within(0x1F300, 0x1FAFF)(r)
		// Script-specific symbols can encode whole phrases.
		sign := pictograph || r != utf8.RuneError && unicode.In(r, unicode.S, unicode.P) && unicode.Is(unicode.Common, r)
		if !sign || len(parts) > 1 && !pictograph || utf8.RuneCountInString(tone) > 1 || strings.TrimFunc(tone, within(0x1F3FB, 0x1F3FF)) != "" {
			return false
		}
	}
	return len(parts) <= maxJoined
}

func hasSpace(s string) bool {
	for _, r := range s {
		if unicode.IsSpace(r) || unicode.IsControl(r) || r == utf8.RuneError {
			return true
		}
	}
	return false
}

// count updates a message's counts when a member's reactions change from before to after. changed is the
// seq of the corresponding event.
func count(tx *entity.Tx, seq, changed uint64, member uint32, before, after []string) (*pb.ReactionCounts, error) {
	key := pb.ReactionCountsKey{Seq: seq}
	all := conversation.ReactionCounts.Edit(tx, key)
	all.Seq = changed
	for _, e := range before {
		if slices.Contains(after, e) {
			continue
		}
		i := slices.IndexFunc(all.Emoji, func(r *pb.EmojiTally) bool { return r.Emoji == e })
		r := all.Emoji[i]
		r.Count--
		r.First = slices.DeleteFunc(r.First, func(m uint32) bool { return m == member })
		if r.Count == 0 {
			all.Emoji = slices.Delete(all.Emoji, i, i+1)
		}
	}
	had := kinds(tx, all)
	for _, e := range after {
		if !slices.Contains(before, e) {
			add(all, member, e)
		}
	}
	if most := maxByMessage.Of(tx); kinds(tx, all) > max(most, had) {
		return nil, errTooManyDistinctReactions.With(most)
	}
	if len(all.Emoji) == 0 {
		conversation.ReactionCounts.Delete(tx, key)
	} else {
		conversation.ReactionCounts.Put(tx, key, all)
	}
	return all, nil
}

// kinds returns the number of distinct reactions. Likes on posts are not counted, so that other reactions
// cannot crowd them out.
func kinds(v entity.Viewer, all *pb.ReactionCounts) int {
	likes := slices.ContainsFunc(all.Emoji, func(r *pb.EmojiTally) bool { return r.Emoji == conversation.Like })
	if likes && conversation.HasPosts(v) {
		return len(all.Emoji) - 1
	}
	return len(all.Emoji)
}

func add(all *pb.ReactionCounts, member uint32, emoji string) {
	i := slices.IndexFunc(all.Emoji, func(r *pb.EmojiTally) bool { return r.Emoji == emoji })
	if i < 0 {
		i = len(all.Emoji)
		all.Emoji = append(all.Emoji, &pb.EmojiTally{Emoji: emoji})
	}
	r := all.Emoji[i]
	r.Count++
	if len(r.First) < shownActors {
		r.First = append(r.First, member)
	}
}

// show converts counts to their API form. Where members are hidden from each other, it includes user IDs
// only if seesAll is set. Visitors never see them.
func show(v entity.Viewer, all *pb.ReactionCounts, seesAll bool) []*pb.ReactionCount {
	named := (seesAll || !conversation.HidesMembers(v)) && !conversation.HasPerReaderVisibility(v) && !conversation.IsVisitor(v) ||
		conversation.IsGroupThread(v)
	var shown []*pb.ReactionCount
	for _, r := range all.GetEmoji() {
		c := &pb.ReactionCount{Emoji: r.Emoji, Count: r.Count}
		for _, number := range r.First {
			if named {
				c.UserIds = append(c.UserIds, conversation.Name(v, number))
			}
		}
		shown = append(shown, c)
	}
	return shown
}

func list(v *entity.View, req *pb.ListReactionsRequest) (*pb.ListReactionsResponse, error) {
	me, scope, err := conversation.RequireReaderOrVisitor(v)
	if err != nil {
		return nil, err
	}
	if most := conversation.HistoryPage.Of(v); len(req.Seqs) > most {
		return nil, entity.ErrTooManyItems.With("seqs", most)
	}
	left := maxRecounted
	v.PrefetchVisible(scope, v.EventsAt(req.Seqs...), len(req.Seqs))
	resp := &pb.ListReactionsResponse{}
	for _, seq := range req.Seqs {
		all, ok := conversation.ReactionCounts.Get(v, pb.ReactionCountsKey{Seq: seq})
		if !ok || !scope.Allows(seq) {
			continue
		}
		if !scope.Covers(all.Seq) {
			all = recount(v, seq, scope, &left)
			if len(all.GetEmoji()) == 0 {
				continue
			}
		}
		mine, _ := conversation.Reactions.Get(v, pb.ReactionKey{Seq: seq, Member: me.Number})
		resp.Messages = append(resp.Messages, &pb.MessageReactions{
			Seq: seq, Counts: show(v, all, conversation.SeesMembers(v, me)), Mine: mine.GetEmoji(),
		})
	}
	return resp, nil
}

// recount tallies only the reactions that were made within the viewer's scope. It returns nil if the read
// budget in left runs out.
func recount(v *entity.View, seq uint64, scope entity.ReadScope, left *int) *pb.ReactionCounts {
	all := &pb.ReactionCounts{}
	for key, r := range conversation.Reactions.Scan(v, pb.ReactionBySeq(seq)) {
		if *left == 0 {
			return nil
		}
		*left--
		if scope.Covers(r.Seq) {
			for _, e := range r.Emoji {
				add(all, key.Member, e)
			}
		}
	}
	return all
}

// actors pages by member number, which is the order in which members first joined.
func actors(v *entity.View, req *pb.ReactionActorsRequest) (*pb.ReactionActorsResponse, error) {
	me, err := conversation.RequireReader(v)
	if err != nil {
		return nil, err
	}
	if !conversation.SeesMembers(v, me) {
		return nil, conversation.ErrSubscribersHidden
	}
	message, _, err := conversation.Message(v, req.Seq)
	if err != nil {
		return nil, err
	}
	switch {
	case conversation.IsGroupThread(v):
	case conversation.IsThread(v): // On a page, the list would reveal followers.
		return nil, errCommentReactorsHidden
	case conversation.HasPerReaderVisibility(v) && (message.By != me.UserId || me.Role == pb.Role_ROLE_UNSPECIFIED):
		return nil, errPostReactorsHidden
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.ReactionActorsResponse{}
	scope := v.ReadScope(v.Caller())
	emoji := normalizeEmoji(req.Emoji)
	reader := conversation.NewReader(v, v.Caller())
	last := uint32(0)
	looked := 0
	rows := conversation.Reactions.ScanAfter(v, pb.ReactionBySeq(req.Seq), pb.ReactionKey{Seq: req.Seq, Member: uint32(after)})
	entity.Prefetch2(v, rows, limit, func(key pb.ReactionKey, _ *pb.Reaction) { reader.PrefetchUser(conversation.Name(v, key.Member)) })
	for key, r := range rows {
		looked++
		if looked > limit || reader.BudgetExhausted() {
			resp.Cursor = entity.Cursor(uint64(last))
			break
		}
		last = key.Member
		if id := conversation.Name(v, last); scope.Covers(r.Seq) && (req.Emoji == "" || slices.Contains(r.Emoji, emoji)) && reader.CanSeeUser(id) {
			resp.Actors = append(resp.Actors, &pb.ReactionActor{UserId: id, Emoji: r.Emoji, At: r.At})
		}
	}
	return resp, nil
}

// onMessageRevoked deletes the reactions to a message that was revoked.
func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	if key := (pb.ReactionCountsKey{Seq: gone.Seq}); conversation.ReactionCounts.Has(tx, key) {
		conversation.Reactions.DeleteAll(tx, pb.ReactionBySeq(gone.Seq))
		conversation.ReactionCounts.Delete(tx, key)
	}
	return nil
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	from := conversation.FirstDeleted(tx, gone)
	conversation.Reactions.DeleteRange(tx, pb.ReactionKey{Seq: from}, pb.ReactionKey{Seq: gone.Through + 1})
	conversation.ReactionCounts.DeleteRange(tx, pb.ReactionCountsKey{Seq: from}, pb.ReactionCountsKey{Seq: gone.Through + 1})
	return nil
}

// check verifies the stored counts against the individual reactions.
func check(v *entity.View, report func(sentence string)) {
	type emoji struct {
		seq  uint64
		name string
	}
	left := map[emoji]int{}
	for key, all := range conversation.ReactionCounts.Scan(v, nil) {
		for _, r := range all.Emoji {
			left[emoji{key.Seq, r.Emoji}] = int(r.Count)
		}
	}
	for key, r := range conversation.Reactions.Scan(v, nil) {
		for _, e := range r.Emoji {
			left[emoji{key.Seq, e}]--
		}
	}
	for _, n := range left {
		if n != 0 {
			report("stored reaction counts do not match the reactions")
			return
		}
	}
}
