package reactions

import (
	"maps"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// onImported stores an imported message's reactions, and reports whether it kept them all.
func onImported(tx *entity.Tx, _ *pb.MessageSent, source *pb.ImportMessage) (complete bool) {
	if len(source.Reactions) == 0 {
		return true
	}
	seq := tx.Head().Message
	counts := &pb.ReactionCounts{Seq: seq}
	byMember := map[uint32][]string{}
	complete = true
	for _, r := range source.Reactions {
		emoji := normalizeEmoji(r.Emoji)
		isRepeated := slices.ContainsFunc(counts.Emoji, func(t *pb.EmojiTally) bool { return t.Emoji == emoji })
		if validate(tx.Policy(), []string{emoji}) != nil || isRepeated || len(counts.Emoji) == maxByMessage.Of(tx) {
			complete = false
			continue
		}
		members := reactors(tx, r)
		complete = complete && len(members) >= int(r.Count)
		for _, member := range members {
			add(counts, member, emoji)
			byMember[member] = append(byMember[member], emoji)
		}
	}
	for _, member := range slices.Sorted(maps.Keys(byMember)) {
		row := &pb.Reaction{Emoji: byMember[member], At: tx.Head().At, Seq: seq}
		conversation.Reactions.Put(tx, pb.ReactionKey{Seq: seq, Member: member}, row)
	}
	if len(counts.Emoji) > 0 {
		conversation.ReactionCounts.Put(tx, pb.ReactionCountsKey{Seq: seq}, counts)
	}
	return complete
}

// reactors returns a member number for each user who reacted. Non-members get numbers that identify no one.
func reactors(v entity.Viewer, r *pb.ImportReaction) (members []uint32) {
	count := min(max(int(r.Count), len(r.UserIds), 1), conversation.MaxImportedReactors)
	for _, id := range r.UserIds[:min(len(r.UserIds), count)] {
		m, isCurrent := conversation.Member(v, id)
		if (isCurrent || m != nil && conversation.IsThread(v)) && !slices.Contains(members, m.Number) {
			members = append(members, m.Number)
		}
	}
	for anonymous := uint32(conversation.FirstImportedAuthor); len(members) < count; anonymous++ {
		members = append(members, anonymous)
	}
	return members
}
