package tribes

import (
	"encoding/hex"
	"strings"
	"unicode"

	"github.com/mtibben/confusables"
	"golang.org/x/text/unicode/norm"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/text"
)

// All names that look alike have one entity, which knows the tribe that has them. Hidden tribes take no names, so
// a refusal never betrays one. A tribe asks first, and then claims. If another one has come in between, it is hidden.

var names = entity.OneRow[pb.TribeName]()

// takeName makes the tribe have the name that it needs now, if any, and no other.
func takeName(tx *entity.Tx, info *pb.Conversation) error {
	name := ""
	if info.Visibility != pb.Conversation_HIDDEN {
		name = "tribe " + hex.EncodeToString(tx.KeyedHash("tribe names", skeleton(info.Name))[:16]) // The space keeps it apart from usernames.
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
			return entity.Errorf(entity.Conflict, "another tribe has a name that looks like this one; choose another name, or keep the tribe hidden")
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

// checkMarks are in no name that strangers see.
const checkMarks = "✓✔✅☑🗸🗹"

// skeleton returns the same for names that people could take for each other: by Unicode's table of confusable characters
// (UTS 39), without case, and with Chinese in one script. Only what spells the name counts, because a list of all that can hardly
// be seen is never complete. A name without letters and digits is told by its symbols.
//
// Letters are compared as capitals, because the table depends on the case: Cyrillic "В" looks like "B", but "в" not like "b".
func skeleton(name string) string {
	name = norm.NFKC.String(strings.Map(withoutTiny, name))
	name = strings.ToUpper(confusables.Skeleton(strings.ToUpper(latinize(strings.Map(text.Simplify, name)))))
	spelled, last := strings.ContainsFunc(name, isAlphanumeric), rune(0)
	name = strings.Map(func(r rune) rune {
		if !isAlphanumeric(r) && !isVowelOf(last, r) && r != '+' && (spelled || !isPictograph(r)) { // C++ is not C.
			return -1
		}
		last = r
		return r
	}, name)
	return strings.NewReplacer("I", "L", "M", "RN").Replace(name) // The table has these for one case only.
}

// withoutTiny drops the raised and lowered characters, which normalising would make letters and digits.
func withoutTiny(r rune) rune {
	if unicode.Is(unicode.Lm, r) && r < '\u3000' || r >= '⁰' && r <= '₎' || strings.ContainsRune("ªº¹²³™℠🅪🅫🅬", r) {
		return -1
	}
	return r
}

func isAlphanumeric(r rune) bool {
	return unicode.In(r, unicode.L, unicode.N) && !unicode.Is(unicode.Other_Default_Ignorable_Code_Point, r)
}

// isVowelOf reports whether r is a mark that belongs to the script of the character before it, and spells something there.
// In the scripts before those of India, marks are accents.
func isVowelOf(before, r rune) bool {
	return unicode.IsMark(r) && r >= '\u0900' && r>>8 == before>>8 && r != before
}

func isPictograph(r rune) bool {
	const blank = "\u2800\ufffc\U0001d159"
	return unicode.In(r, unicode.So, unicode.Sm, unicode.Sc) && !strings.ContainsRune(blank, r)
}

// latinize finds the small letters of other scripts that hide in a mostly Latin name, such as Greek "ν" for "v".
// Their capitals would not look alike.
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
	old, info, t := conversation.Of(tx), conversation.Info.Edit(tx), conversation.Tribes.Edit(tx)
	info.Visibility, info.JoinRule, t.NameLost = pb.Conversation_HIDDEN, pb.JoinRule_INVITED, true
	freeName(tx, t) // It may have asked again meanwhile, and got it.
	conversation.Info.Put(tx, info)
	conversation.Tribes.Put(tx, t)
	announce(tx, old, was)
	return &pb.TribeNameLostResponse{}, nil
}
