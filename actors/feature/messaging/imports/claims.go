package imports

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxPendingClaims limits a group's pending claims, which one response lists.
	maxPendingClaims = 200
	// maxLinks limits the names that one member can claim. People change their name or number only a few times.
	maxLinks = 10
	// threadsBatch limits the threads that one Step tells of a changed author.
	threadsBatch = 100
)

var claims = entity.TableBy[pb.ImportedAuthorClaimKey]()

func listAuthors(v *entity.View, req *pb.ListImportedAuthorsRequest) (*pb.ListImportedAuthorsResponse, error) {
	me, err := requireHistoryReader(v)
	if err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.ListImportedAuthorsResponse{InProgress: isLocked(v)}
	if after == 0 {
		resp.Claims = pendingClaims(v, me)
	}
	for key, a := range conversation.ImportedAuthors.ScanAfter(v, nil, pb.ImportedAuthorKey{Author: uint32(after)}) {
		if len(resp.Authors) == limit {
			resp.Cursor = entity.Cursor(after)
			break
		}
		resp.Authors = append(resp.Authors, &pb.ListImportedAuthorsResponse_Author{Author: key.Author, Name: a.Name, Messages: a.Messages, UserId: a.UserId})
		after = uint64(key.Author)
	}
	return resp, nil
}

// requireHistoryReader returns the caller's member row if they can read all of a group's imported messages. No one
// must claim messages that they cannot see.
func requireHistoryReader(v *entity.View) (*pb.Member, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	info := conversation.Of(v)
	first := me.Readable[0]
	switch {
	case info.Type != pb.Conversation_GROUP && info.Type != pb.Conversation_CHANNEL:
		return nil, conversation.ErrNotGroupOrChannel
	case conversation.MessageAt(v, first.From-1).Seq != 0 || first.Through != 0 && first.Through < info.ImportState.GetSeq():
		return nil, errImportedHistoryHidden
	}
	return me, nil
}

// pendingClaims returns the claims that me may see. It omits those whose name was since taken or deleted, and
// those of former members.
func pendingClaims(v *entity.View, me *pb.Member) (pending []*pb.ListImportedAuthorsResponse_Claim) {
	add := func(c *pb.ImportedAuthorClaim) {
		_, isMember := conversation.Member(v, c.GetUserId())
		if author, ok := conversation.ImportedAuthors.Get(v, pb.ImportedAuthorKey{Author: c.GetAuthor()}); ok && author.UserId == "" && isMember {
			pending = append(pending, &pb.ListImportedAuthorsResponse_Claim{Author: c.Author, Name: author.Name, UserId: c.UserId})
		}
	}
	if me.Role != pb.Role_OWNER {
		own, _ := claims.Get(v, claimKey(v, me.UserId))
		add(own)
		return pending
	}
	for _, c := range claims.Scan(v, nil) {
		add(c)
	}
	return pending
}

func claimKey(v entity.Viewer, userID string) pb.ImportedAuthorClaimKey {
	return pb.ImportedAuthorClaimKey{User: entity.UserNumber(v.Self().Tenant, userID)}
}

func claim(tx *entity.Tx, req *pb.ClaimAuthorRequest) (*pb.ClaimAuthorResponse, error) {
	me, err := requireHistoryReader(&tx.View)
	if err != nil {
		return nil, err
	}
	key := claimKey(tx, me.UserId)
	if req.Author == 0 {
		endClaim(tx, me.UserId)
		return &pb.ClaimAuthorResponse{}, nil
	}
	if err := requireClaimable(tx, req.Author, me.UserId); err != nil {
		return nil, err
	}
	if me.Role == pb.Role_OWNER {
		confirm(tx, req.Author, me.UserId)
		return &pb.ClaimAuthorResponse{Confirmed: true}, nil
	}
	if !claims.Has(tx, key) && countClaims(tx) >= maxPendingClaims {
		return nil, errTooManyPendingClaims.With(maxPendingClaims)
	}
	claims.Put(tx, key, &pb.ImportedAuthorClaim{Author: req.Author, UserId: me.UserId})
	signalClaims(tx, me.UserId)
	return &pb.ClaimAuthorResponse{}, nil
}

func countClaims(v entity.Viewer) (n int) {
	for range claims.Scan(v, nil) {
		n++
	}
	return n
}

func requireClaimable(tx *entity.Tx, number uint32, userID string) error {
	switch author, ok := conversation.ImportedAuthors.Get(tx, pb.ImportedAuthorKey{Author: number}); {
	case !ok:
		return errImportedAuthorNotFound
	case author.UserId != "":
		return errImportedAuthorClaimed
	case len(conversation.LinkedAuthors(tx, tx.Person(userID).Number)) >= maxLinks:
		return errTooManyClaimedAuthors.With(maxLinks)
	}
	return nil
}

func decideClaim(tx *entity.Tx, req *pb.DecideClaimRequest) (*pb.DecideClaimResponse, error) {
	if _, err := requireOwner(tx); err != nil {
		return nil, err
	}
	pending, _ := claims.Get(tx, claimKey(tx, req.UserId))
	isPending := pending.GetUserId() == req.UserId && pending.GetAuthor() == req.Author && pending != nil
	_, isMember := conversation.Member(tx, req.UserId)
	switch {
	case !isMember, !isPending && !(tx.Caller().IsTenant() && req.Confirm):
		return nil, errImportedAuthorNotFound
	case !req.Confirm:
		endClaim(tx, req.UserId)
		return &pb.DecideClaimResponse{}, nil
	}
	if err := requireClaimable(tx, req.Author, req.UserId); err != nil {
		return nil, err
	}
	confirm(tx, req.Author, req.UserId)
	return &pb.DecideClaimResponse{}, nil
}

func confirm(tx *entity.Tx, number uint32, userID string) {
	key := pb.ImportedAuthorKey{Author: number}
	author, _ := conversation.ImportedAuthors.Get(tx, key)
	link(tx, key, userID)
	announceAuthor(tx, number, &pb.UpdateImportedAuthorRequest{Hash: author.Hash, UserId: userID})
}

func deleteAuthor(tx *entity.Tx, req *pb.DeleteImportedAuthorRequest) (*pb.DeleteImportedAuthorResponse, error) {
	me, err := conversation.RequireReader(tx)
	if err != nil {
		return nil, err
	}
	key := pb.ImportedAuthorKey{Author: req.Author}
	author, ok := conversation.ImportedAuthors.Get(tx, key)
	switch isOwn := ok && author.UserId != "" && author.UserId == me.UserId; {
	case me.Role != pb.Role_OWNER && !isOwn:
		return nil, errImportRequiresOwner
	case !ok:
		return nil, errImportedAuthorNotFound
	}
	removeAuthor(tx, key)
	conversation.RevokeImported(tx, req.Author)
	announceAuthor(tx, req.Author, &pb.UpdateImportedAuthorRequest{Hash: author.Hash})
	return &pb.DeleteImportedAuthorResponse{}, nil
}

// announceAuthor ends the claims to an author who was linked or deleted, and updates clients and threads.
func announceAuthor(tx *entity.Tx, number uint32, update *pb.UpdateImportedAuthorRequest) {
	for _, c := range claims.Scan(tx, nil) {
		if c.Author == number {
			endClaim(tx, c.UserId)
		}
	}
	resetClients(tx)
	if conversation.Of(tx).HasThreads {
		tx.Continue(update)
	}
}

// resetClients makes clients reload the history. The first event is never delivered, so that connected clients notice
// a gap that they cannot recover.
func resetClients(tx *entity.Tx) {
	if conversation.Of(tx).DissolvedAt == 0 {
		tx.EmitUndelivered(&pb.ImportChanged{})
		tx.ResetClients()
		tx.EmitAnonymous(&pb.ImportChanged{})
	}
}

// onMemberExit ends the pending claim of a member who leaves or is removed.
func onMemberExit[E interface {
	proto.Message
	GetUserId() string
}](tx *entity.Tx, exit E) error {
	if conversation.Of(tx).GetImportState() != nil {
		endClaim(tx, exit.GetUserId())
	}
	return nil
}

func endClaim(tx *entity.Tx, userID string) {
	if key := claimKey(tx, userID); claims.Has(tx, key) {
		claims.Delete(tx, key)
		signalClaims(tx, userID)
	}
}

func signalClaims(tx *entity.Tx, claimant string) {
	users := []uint64{tx.Person(claimant).Number, tx.Person(conversation.Owner(tx)).Number}
	tx.SignalAnonymous(users, &pb.ImportClaimsChanged{})
}

func updateAuthor(tx *entity.Tx, req *pb.UpdateImportedAuthorRequest) (*pb.UpdateImportedAuthorResponse, error) {
	if !conversation.IsThread(tx) {
		tellThreads(tx, req)
		return &pb.UpdateImportedAuthorResponse{}, nil
	}
	switch key, author := lookupAuthor(tx, req.Hash); {
	case author == nil:
	case req.UserId == "":
		removeAuthor(tx, key)
		conversation.RevokeImported(tx, key.Author)
	case author.UserId == "":
		link(tx, key, req.UserId)
	}
	return &pb.UpdateImportedAuthorResponse{}, nil
}

// tellThreads passes req to the next batch of threads whose root was imported.
func tellThreads(tx *entity.Tx, req *pb.UpdateImportedAuthorRequest) {
	from := pb.CommentedPostKey{Seq: req.After + 1}
	end := pb.CommentedPostKey{Seq: conversation.Of(tx).GetImportState().GetSeq() + 1}
	told := 0
	for key := range conversation.Commented.ScanRange(tx, from, end) {
		thread := entity.Conversation(tx.Self().Tenant, tx.ThreadNumber(tx.Self().ID, key.Seq))
		tx.Tell(thread, &pb.UpdateImportedAuthorRequest{Hash: req.Hash, UserId: req.UserId})
		told++
		if told == threadsBatch {
			tx.Continue(&pb.UpdateImportedAuthorRequest{Hash: req.Hash, UserId: req.UserId, After: key.Seq})
			break
		}
	}
}
