package legal

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// How long data is stored, as headings of the list.
const (
	withAccount      = "As long as your account"
	withConversation = "As long as the conversation"
	withMessage      = "As long as the message"
	forDays          = "For %d days at most"
	afterUse         = "For %d days after the last use"
)

// messages is the place of messages in an export.
const messages = "conversations/<id>/messages"

// technical is the title of data that is in no export, because it only makes the server work.
const technical = "technical data"

// inventoryItem describes a table that holds personal data.
type inventoryItem struct{ retention, title, purpose string }

// DataInventory returns the list of what the server stores about people, for what and for how long, in
// Markdown. What is not translated is in English.
func DataInventory(language string, pol *policy.Policy) string {
	translate := Translator(language)
	var out strings.Builder
	life, title := "", ""
	for _, d := range inventoryItems(pol) {
		if d.retention != life {
			fmt.Fprintf(&out, "\n\n**%s**\n", d.describe(translate))
			life, title = d.retention, ""
		}
		if d.title != title {
			fmt.Fprintf(&out, "\n- %s: ", translate(d.title))
			title = d.title
		} else {
			out.WriteString("; ")
		}
		out.WriteString(translate(d.purpose))
	}
	return strings.TrimSpace(out.String())
}

// describe returns the heading for a life such as "For 30 days at most".
func (i inventoryItem) describe(translate func(string) string) string {
	for _, heading := range []string{forDays, afterUse} {
		days := 0
		if fmt.Sscanf(i.retention, heading, &days); i.retention == fmt.Sprintf(heading, days) {
			return strings.Replace(fmt.Sprintf(translate(heading), days), " 1 days", " 1 day", 1)
		}
	}
	return translate(i.retention)
}

// personal returns the tables whose rows are exported or erased with a person, because these are about
// them.
var personal = sync.OnceValue(func() (tables []*pb.Table) {
	protoregistry.GlobalTypes.RangeMessages(func(m protoreflect.MessageType) bool {
		t, _ := proto.GetExtension(m.Descriptor().Options(), pb.E_Table).(*pb.Table)
		if t != nil && (t.Export != "" || t.Erase == pb.Erase_DELETE) {
			tables = append(tables, t)
		}
		return true
	})
	return tables
})

// inventoryItems returns what these tables store, in the order of the list.
func inventoryItems(pol *policy.Policy) []inventoryItem {
	all := map[inventoryItem]bool{}
	for _, t := range personal() {
		all[inventoryItem{RetentionOf(t, pol), TitleOf(t.Export), t.Purpose}] = true
	}
	return slices.SortedFunc(maps.Keys(all), func(a, b inventoryItem) int {
		return cmp.Or(cmp.Compare(rank(a.retention), rank(b.retention)), cmp.Compare(a.retention, b.retention), cmp.Compare(a.title, b.title), cmp.Compare(a.purpose, b.purpose))
	})
}

// rank returns the place of a heading in the list. Data that is stored for some days comes last.
func rank(life string) int {
	headings := []string{withAccount, withConversation, withMessage}
	if i := slices.Index(headings, life); i >= 0 {
		return i
	}
	return len(headings)
}

// RetentionOf says for how long the rows of a table are kept, in the words that people read.
func RetentionOf(t *pb.Table, pol *policy.Policy) string {
	const day = 24 * time.Hour
	kept := time.Duration(0)
	if t.Keep != "" {
		kept = policy.KeyOf(t.Keep).Value(pol).(time.Duration)
	}
	switch life := entity.MessageTTL.Of(pol); {
	case t.Retention == pb.Table_FOR_A_TIME:
		return fmt.Sprintf(forDays, (kept+day-1)/day+1) // Such rows are deleted together, a few hours later.
	case t.Export == messages && life != policy.Unlimited:
		return fmt.Sprintf(forDays, (life+day-1)/day)
	case t.Export == messages && t.Keep != "": // That time is for the changes in a log, not for its messages.
		return withConversation
	case kept != 0 && t.Export != "":
		return fmt.Sprintf(afterUse, kept/day)
	case kept != 0:
		return fmt.Sprintf(forDays, kept/day)
	case t.Retention == pb.Table_WITH_MESSAGE:
		return withMessage
	case strings.HasPrefix(t.Export, "conversations/"):
		return withConversation
	default:
		return withAccount
	}
}

// TitleOf returns what data is called that has a place in the export.
func TitleOf(place string) string {
	place = strings.TrimSuffix(place, "/<id>")
	if place == "" {
		return technical
	}
	return strings.ReplaceAll(place[strings.LastIndexByte(place, '/')+1:], "_", " ")
}

// Translator returns a function that translates the words in which people read about their data. The
// files in the folder words have a line for each: the English words, " = ", and the translation.
func Translator(language string) func(string) string {
	file, err := own.ReadFile("words/" + language + ".txt")
	words := map[string]string{}
	for line := range strings.Lines(string(file)) {
		english, translated, _ := strings.Cut(strings.TrimSpace(line), " = ")
		words[english] = translated
	}
	return func(english string) string {
		if err != nil {
			return english
		}
		return cmp.Or(words[english], english)
	}
}
