package conversation

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// An imported message's author is a member, or else an ImportedAuthor, whose number is stored in the event like a
// member number. Its name and its user are in one row, so a claim or an erasure changes no message. Rewriting each
// event's author would scan the log and rebuild the search index for every claim.

// FirstImportedAuthor is the lowest number of an imported author. It is above all member numbers.
const FirstImportedAuthor = 1 << 30

// MaxImportedReactors limits the count of an imported reaction, because each reactor takes a row. As many numbers from
// FirstImportedAuthor on are reserved for reactors who are not members.
const MaxImportedReactors = 100

// The imports feature writes these tables.
var (
	ImportedAuthors     = entity.TableBy[pb.ImportedAuthorKey]()
	ImportedAuthorLinks = entity.TableBy[pb.ImportedAuthorLinkKey]()
)

// UserImports controls whether users can import chats.
var UserImports = policy.NewBool("user_imports", true, policy.Setting[bool]{
	Profiles: map[string]bool{"kaliu": false, "baba": false, "easemob": false, "chatters": false, "embedded": false},
	About: "lets users create a group from a chat that they exported from another messenger. Server keys can always import. " +
		"Users cannot while a webhook or callback checks messages before they are sent."})

// maxSourceIDBytes limits the ID of an imported chat, message or author.
const maxSourceIDBytes = 255

// RequireImporter returns an error unless the caller may import, and marks the Step as an import.
func RequireImporter(tx *entity.Tx) error {
	if c := tx.Caller(); !c.IsTenant() && (!AllowsUserImports(tx.Policy()) || entity.IsAutomated(c.User)) {
		return ErrUserImportsDisabled
	}
	tx.MarkImport()
	return nil
}

// AllowsUserImports reports whether users can import. An import calls no webhook, so it must not let users bypass
// the tenant's check of their messages.
func AllowsUserImports(p *policy.Policy) bool {
	return UserImports.Of(p) && !CheckEnabled.Of(p)
}

// ValidateSourceID checks the ID that an imported item has in its source. field names it in the error.
func ValidateSourceID(field, id string) error {
	switch {
	case id == "":
		return entity.ErrFieldRequired.With(field)
	case len(id) > maxSourceIDBytes:
		return entity.ErrFieldTooLarge.With(field, maxSourceIDBytes)
	}
	return nil
}

// AcceptsImports reports whether all of the conversation's messages were imported, and none expires by a timer.
func AcceptsImports(v *entity.View) bool {
	info := Of(v)
	return v.Head().Ordinal == info.GetImportState().GetOrdinal() && info.GetAutoDeleteSeconds() == 0
}

// Importer returns the ID of the user who imported the conversation's messages, or "" for the tenant or an erased user.
func Importer(v entity.Viewer) string {
	if number := Of(v).GetImportState().GetImporter(); number != 0 {
		return Name(v, number)
	}
	return ""
}

// AuthorNumbers returns the numbers under which a user's messages are stored: their member number, and those of the
// imported authors that are linked to them.
func AuthorNumbers(v entity.Viewer, userID string) (numbers []uint32) {
	if m, _ := Member(v, userID); m != nil {
		numbers = append(numbers, m.Number)
	}
	return append(numbers, LinkedAuthors(v, v.Person(userID).Number)...)
}

// LinkedAuthors returns the numbers of the imported authors that are linked to a user.
func LinkedAuthors(v entity.Viewer, user uint64) (numbers []uint32) {
	if Of(v).GetImportState() == nil {
		return nil
	}
	for key := range ImportedAuthorLinks.Scan(v, pb.ImportedAuthorLinkByUser(user)) {
		numbers = append(numbers, key.Author)
	}
	return numbers
}

// RevokeImported revokes the messages of an imported author, in later Steps.
func RevokeImported(tx *entity.Tx, author uint32) {
	tx.Continue(&pb.ForgetMessagesRequest{Member: author, From: 1, Through: Of(tx).GetImportState().GetSeq()})
}

// describeImportedAuthor implements KindRules.DescribeAuthor.
func describeImportedAuthor(v entity.Viewer, number uint32, body proto.Message) {
	sent, _ := body.(*pb.MessageSent)
	if sent.GetImported() == nil {
		return
	}
	if author, ok := ImportedAuthors.Get(v, pb.ImportedAuthorKey{Author: number}); ok {
		sent.Imported.AuthorName = author.Name
		sent.Imported.Author = number
	}
}

// Imported messages run no After hooks. The features that must process them define these functions instead.
type (
	// An ImportHook processes the message that was just imported. It reports whether it could keep all of the
	// source's data.
	ImportHook func(tx *entity.Tx, sent *pb.MessageSent, source *pb.ImportMessage) bool
	// A ThreadCreator creates a thread for imported replies, unless it exists.
	ThreadCreator func(tx *entity.Tx, chat, root uint64, chatType pb.Conversation_Type) error
)
