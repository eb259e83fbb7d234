package imports

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxAuthors limits a conversation's imported authors. It matches the size of the largest group.
	maxAuthors = 100_000
	// maxNameChars matches the limit for a first name.
	maxNameChars = 64

	// An author's number is derived from the hash of their source ID, so no index is needed.
	firstAuthor = conversation.FirstImportedAuthor + conversation.MaxImportedReactors
	authorSlots = 1 << 29
)

// authorID identifies an author within a chat.
func authorID(a *pb.ImportAuthor) string {
	if a.GetUserId() != "" {
		return "user " + a.UserId
	}
	return "source " + cmp.Or(a.GetSourceId(), a.GetName())
}

// cleanName returns a name on one line, without the invisible characters that could reorder the text around it.
func cleanName(name string) string {
	name = strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Bidi_Control, r) || unicode.IsControl(r) && !unicode.IsSpace(r) {
			return -1
		}
		return r
	}, name)
	runes := []rune(strings.Join(strings.Fields(name), " "))
	return string(runes[:min(len(runes), maxNameChars)])
}

// requireAccount returns an error if userID is set, and names no account.
func requireAccount(tx *entity.Tx, userID string) error {
	if userID == "" {
		return nil
	}
	if !entity.ValidUserID(userID) || entity.IsAssistant(userID) {
		return entity.ErrInvalidUserID.With("author.user_id")
	}
	if _, isMember := conversation.Member(tx, userID); isMember {
		return nil
	}
	_, err := entity.Ask[*pb.CheckImportedUserResponse](tx, &pb.CheckImportedUserRequest{UserId: userID})
	return err
}

func checkUser(v *entity.View, req *pb.CheckImportedUserRequest) (*pb.CheckImportedUserResponse, error) {
	if account, _ := user.Accounts.Get(v); account.GetCreatedAt() == 0 {
		return nil, user.ErrNotFound.With(req.UserId)
	}
	return &pb.CheckImportedUserResponse{}, user.RequireKnown(v, req.UserId)
}

// authorNumber returns the number to store in an author's message, or 0 if the message shows no author.
func (b *batch) authorNumber(a *pb.ImportAuthor) (uint32, error) {
	tx := b.tx
	if a == nil || conversation.HidesMembers(tx) {
		return 0, nil
	}
	if a.UserId != "" && conversation.IsThread(tx) {
		m, err := conversation.AddParticipant(tx, a.UserId)
		return m.GetNumber(), err
	}
	if m, isMember := conversation.Member(tx, a.UserId); isMember {
		return m.Number, nil
	}
	hash := hashID(&tx.View, "imported author", b.chat, authorID(a))
	key, author := lookupAuthor(tx, hash)
	if author == nil {
		if b.state.Authors >= maxAuthors {
			return 0, errTooManyImportedAuthors.With(maxAuthors)
		}
		b.state.Authors++
		author = &pb.ImportedAuthor{Hash: hash, Name: cleanName(a.Name)}
		if conversation.IsGroupThread(tx) {
			tx.Tell(entity.Conversation(tx.Self().Tenant, b.chat), &pb.AddImportedAuthorRequest{Hash: hash, Name: author.Name})
		}
	}
	author = proto.CloneOf(author)
	author.Messages++
	conversation.ImportedAuthors.Put(tx, key, author)
	if author.UserId != a.UserId && a.UserId != "" {
		link(tx, key, a.UserId)
	}
	return key.Author, nil
}

// recordAuthorship lets erasure and exports find the message that was just imported, where its author number is not
// enough.
func recordAuthorship(tx *entity.Tx, userID string) {
	m, _ := conversation.Member(tx, userID)
	switch {
	case m == nil:
	case conversation.IsThread(tx):
		tx.As(tx.Person(userID), func() { conversation.RecordComment(tx) })
	case conversation.HidesMembers(tx):
		conversation.UnsignedPosts.Put(tx, pb.UnsignedPostKey{Seq: tx.Head().Message}, &pb.UnsignedPost{Author: m.Number})
	}
}

// lookupAuthor returns the author with the given hash, or else a free key and nil. Collisions are resolved by
// linear probing.
func lookupAuthor(v entity.Viewer, hash uint64) (pb.ImportedAuthorKey, *pb.ImportedAuthor) {
	key := pb.ImportedAuthorKey{Author: firstAuthor + uint32(hash%authorSlots)}
	for ; ; key.Author++ {
		if author, ok := conversation.ImportedAuthors.Get(v, key); !ok || author.Hash == hash {
			return key, author
		}
	}
}

// link attributes an imported author's messages to a user.
func link(tx *entity.Tx, key pb.ImportedAuthorKey, userID string) {
	author := conversation.ImportedAuthors.Edit(tx, key)
	author.UserId = userID
	conversation.ImportedAuthors.Put(tx, key, author)
	person := tx.Person(userID)
	conversation.ImportedAuthorLinks.Put(tx, pb.ImportedAuthorLinkKey{User: person.Number, Author: key.Author}, &pb.ImportedAuthorLink{Name: author.Name})
	tx.Tell(person.Ref(), &pb.LinkPageRequest{UserId: userID, ConversationId: tx.Self().ID})
}

// removeAuthor deletes an imported author's name and link, which leaves their messages anonymous.
func removeAuthor(tx *entity.Tx, key pb.ImportedAuthorKey) {
	if author, _ := conversation.ImportedAuthors.Get(tx, key); author.GetUserId() != "" {
		conversation.ImportedAuthorLinks.Delete(tx, pb.ImportedAuthorLinkKey{User: tx.Person(author.UserId).Number, Author: key.Author})
	}
	conversation.ImportedAuthors.Delete(tx, key)
}

// addAuthor runs on the group.
func addAuthor(tx *entity.Tx, req *pb.AddImportedAuthorRequest) (*pb.AddImportedAuthorResponse, error) {
	key, author := lookupAuthor(tx, req.Hash)
	info := conversation.Info.Edit(tx)
	if author == nil && hasImportedMessages(tx) && info.ImportState.Authors < maxAuthors {
		conversation.ImportedAuthors.Put(tx, key, &pb.ImportedAuthor{Hash: req.Hash, Name: req.Name})
		info.ImportState.Authors++
		conversation.Info.Put(tx, info)
	}
	return &pb.AddImportedAuthorResponse{}, nil
}

// beforeForgetPerson treats the imported authors of an erased user like the user's member number.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	for _, number := range conversation.LinkedAuthors(tx, req.User) {
		removeAuthor(tx, pb.ImportedAuthorKey{Author: number})
		if conversation.EraseMessages.Of(tx) {
			conversation.RevokeImported(tx, number)
		}
	}
	return nil
}

// onMessagesExpired deletes the authors' names with the last imported message.
func onMessagesExpired(tx *entity.Tx, _ *pb.MessagesExpired) error {
	if conversation.Of(tx).GetImportState() != nil && conversation.ImportedAuthors.Any(tx, nil) && !hasImportedMessages(tx) {
		conversation.ImportedAuthors.DeleteAll(tx, nil)
		conversation.ImportedAuthorLinks.DeleteAll(tx, nil)
		claims.DeleteAll(tx, nil)
	}
	return nil
}

func hasImportedMessages(tx *entity.Tx) bool {
	last := conversation.Of(tx).GetImportState().GetSeq()
	return last != 0 && conversation.MessageAt(&tx.View, last).Seq != 0
}

// check verifies that each message was imported once, and that authors and their links agree.
func check(v *entity.View, report func(sentence string)) {
	sources := uint64(0)
	for range imported.Scan(v, nil) {
		sources++
	}
	if count := conversation.Of(v).GetImportState().GetOrdinal(); sources != count {
		report(fmt.Sprintf("%d messages were imported, but there are %d source IDs", count, sources))
	}
	linked := 0
	for key, author := range conversation.ImportedAuthors.Scan(v, nil) {
		if author.UserId == "" {
			continue
		}
		linked++
		if !conversation.ImportedAuthorLinks.Has(v, pb.ImportedAuthorLinkKey{User: v.Person(author.UserId).Number, Author: key.Author}) {
			report(fmt.Sprintf("imported author %d is missing from the index of linked authors", key.Author))
		}
	}
	for range conversation.ImportedAuthorLinks.Scan(v, nil) {
		linked--
	}
	if linked < 0 {
		report("the index of linked authors lists authors that are not linked")
	}
}
