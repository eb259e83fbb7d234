package tribes

import (
	"encoding/hex"
	"strings"
	"unicode"

	"github.com/mtibben/confusables"
	"golang.org/x/text/unicode/norm"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
)

// Look-alike names map to one name entity, which records the tribe that claimed them. Hidden tribes claim
// no name, so a conflict never reveals one. A tribe checks availability first and then claims the name. If
// it loses a race between those two steps, it becomes hidden.

var names = entity.OneRow[pb.TribeName]()

// takeName releases the tribe's previous name and claims its current one, unless the tribe is hidden.
func takeName(tx *entity.Tx, info *pb.Conversation) error {
	name := ""
	if info.Visibility != pb.Conversation_HIDDEN {
		name = "tribe " + hex.EncodeToString(tx.KeyedHash("tribe names", skeleton(info.Name))[:16]) // The space prevents collisions with usernames.
	}
	t := conversation.Tribes.Edit(tx)
	if name == t.Claimed {
		return nil
	}
	freeName(tx, t)
	if name != "" {
		has, err := entity.Ask[*pb.TribeNameHolderResponse](tx, &pb.TribeNameHolderRequest{Name: name})
		if err != nil {
			return err
		}
		if has.ConversationId != 0 && has.ConversationId != tx.Self().ID {
			return errTribeNameTaken
		}
		t.Claimed = name
		tx.Tell(entity.Name(tx.Self().Tenant, name), &pb.ClaimTribeNameRequest{ConversationId: tx.Self().ID, Name: name})
	}
	conversation.Tribes.Put(tx, t)
	return nil
}

func freeName(tx *entity.Tx, t *pb.Tribe) {
	if t.Claimed != "" {
		tx.Tell(entity.Name(tx.Self().Tenant, t.Claimed), &pb.ClaimTribeNameRequest{ConversationId: tx.Self().ID, Ended: true})
		t.Claimed = ""
	}
}

// checkMarks are forbidden in the names of listed and public tribes, where they would look like a
// verification badge.
const checkMarks = "✓✔✅☑🗸🗹"

// skeleton returns a canonical form that is equal for look-alike names. It applies Unicode's confusables
// table (UTS 39), ignores case, and converts Chinese to simplified characters. It keeps only letters,
// digits and vowel signs, because a denylist of invisible characters would never be complete. For a name
// without letters or digits, it keeps symbols instead.
//
// Letters are compared in uppercase because the table is case-sensitive: Cyrillic "В" looks like "B", but
// "в" does not look like "b".
//
// The table is from Unicode 13. Updating it changes skeletons, so every tribe would have to claim its name again.
func skeleton(name string) string {
	name = norm.NFKC.String(strings.Map(withoutTiny, name))
	name = strings.ToUpper(confusables.Skeleton(strings.ToUpper(latinize(strings.Map(text.Simplify, name)))))
	spelled := strings.ContainsFunc(name, isAlphanumeric)
	last := rune(0)
	name = strings.Map(func(r rune) rune {
		if !isAlphanumeric(r) && !isVowelOf(last, r) && r != '+' && (spelled || !isPictograph(r)) { // Keep "C++" distinct from "C".
			return -1
		}
		last = r
		return r
	}, name)
	return strings.NewReplacer("I", "L", "M", "RN").Replace(name) // The table maps these in only one letter case.
}

// withoutTiny drops superscripts and subscripts, which NFKC would turn into ordinary letters and digits.
func withoutTiny(r rune) rune {
	if unicode.Is(unicode.Lm, r) && r < '\u3000' || r >= '⁰' && r <= '₎' || strings.ContainsRune("ªº¹²³™℠🅪🅫🅬", r) {
		return -1
	}
	return r
}

func isAlphanumeric(r rune) bool {
	return unicode.In(r, unicode.L, unicode.N) && !unicode.Is(unicode.Other_Default_Ignorable_Code_Point, r)
}

// isVowelOf reports whether r is a combining mark that is part of the spelling in the preceding
// character's script, such as an Indic vowel sign. Marks below U+0900 are treated as accents.
func isVowelOf(before, r rune) bool {
	return unicode.IsMark(r) && r >= '\u0900' && r>>8 == before>>8 && r != before
}

func isPictograph(r rune) bool {
	const blank = "\u2800\ufffc\U0001d159"
	return unicode.In(r, unicode.So, unicode.Sm, unicode.Sc) && !strings.ContainsRune(blank, r)
}

// latinize replaces lowercase look-alikes in a mostly Latin name, such as Greek "ν" for "v". It must run
// before uppercasing, which removes the resemblance.
func latinize(name string) string {
	lead := 0
	for _, r := range name {
		if unicode.Is(unicode.Latin, r) {
			lead++
		} else if unicode.IsLetter(r) {
			lead--
		}
	}
	return strings.Map(func(r rune) rune {
		if like := confusables.Skeleton(string(r)); lead >= 0 && unicode.IsLower(r) && len(like) == 1 {
			return rune(like[0])
		}
		return r
	}, name)
}

func nameHolder(v *entity.View, _ *pb.TribeNameHolderRequest) (*pb.TribeNameHolderResponse, error) {
	row, _ := names.Get(v)
	return &pb.TribeNameHolderResponse{ConversationId: row.GetConversationId()}, nil
}

func claimName(tx *entity.Tx, req *pb.ClaimTribeNameRequest) (*pb.ClaimTribeNameResponse, error) {
	row, taken := names.Get(tx)
	switch own := row.GetConversationId() == req.ConversationId; {
	case req.Ended && own:
		names.Delete(tx)
	case req.Ended || own:
	case taken:
		tell(tx, req.ConversationId, &pb.TribeNameLostRequest{Name: req.Name})
	default:
		names.Put(tx, &pb.TribeName{ConversationId: req.ConversationId})
	}
	return &pb.ClaimTribeNameResponse{}, nil
}

func nameLost(tx *entity.Tx, req *pb.TribeNameLostRequest) (*pb.TribeNameLostResponse, error) {
	was, _ := conversation.Tribes.Get(tx)
	if was.GetClaimed() != req.Name {
		return &pb.TribeNameLostResponse{}, nil
	}
	old := conversation.Of(tx)
	info := conversation.Info.Edit(tx)
	t := conversation.Tribes.Edit(tx)
	info.Visibility = pb.Conversation_HIDDEN
	info.JoinRule = pb.JoinRule_INVITED
	t.NameLost = true
	freeName(tx, t) // A later claim of the same name may have succeeded.
	conversation.Info.Put(tx, info)
	conversation.Tribes.Put(tx, t)
	announce(tx, old, was)
	return &pb.TribeNameLostResponse{}, nil
}
