package cases

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

const (
	// entryTTL is how long a closed case keeps its entries, which an appeal may need.
	entryTTL = 180 * day
	// usersBatch is the number of a case's users that one Step notifies.
	usersBatch = 50
)

// tick raises an open case's alert level, or deletes a closed case's expired data.
func tick(tx *entity.Tx, _ *pb.TickCaseRequest) (*pb.TickCaseResponse, error) {
	switch c := trust.Cases.Edit(tx); c.State {
	case pb.Case_CLOSED:
		expire(tx, c)
	case pb.Case_OPEN, pb.Case_WAITING:
		if at, ok := trust.NextAlert(c); ok && !at.After(tx.Now()) {
			c.Alert++
		}
		if c.Alert == pb.CaseDeadlineAlert_OVERDUE && c.Queue == 0 { // The tribe's moderators did not act.
			c.Queue = pb.StaffMember_MODERATOR
			c.TribeId = 0
			c.Alert = 0
			c.DueAt = trust.Deadline(tx, c, tx.Now())
		}
		trust.Save(tx, c)
	}
	return &pb.TickCaseResponse{}, nil
}

// expire deletes a closed case's entries and later its record, or sets the timer to do so.
func expire(tx *entity.Tx, c *pb.Case) {
	closed := time.UnixMilli(c.ClosedAt)
	ttl := user.SecurityLogTTL.Of(tx)
	next := closed.Add(min(entryTTL, ttl))
	if c.Outcome == pb.CaseDecision_DISMISS || !next.After(tx.Now()) {
		for _, entry := range trust.Entries.Scan(tx, nil) {
			trust.DeleteEntry(tx, entry)
		}
		next = closed.Add(ttl)
	}
	if !next.After(tx.Now()) {
		batch := usersAfter(tx, 0)
		if len(batch) == 0 {
			tx.EraseAll()
			return
		}
		for _, key := range batch {
			trust.Users.Delete(tx, key)
			trust.TellUser(tx, key, &pb.LinkCaseRequest{Deleted: true})
		}
		next = tx.Soon()
	}
	tx.TellAtAnonymous(nil, next, &pb.TickCaseRequest{})
}

func usersAfter(v entity.Viewer, after uint64) (batch []pb.CaseUserKey) {
	for key := range trust.Users.ScanAfter(v, nil, pb.CaseUserKey{User: after}) {
		batch = append(batch, key)
		if len(batch) == usersBatch {
			break
		}
	}
	return batch
}

func finish(tx *entity.Tx, req *pb.FinishCaseRequest) (*pb.FinishCaseResponse, error) {
	c := trust.Cases.Edit(tx)
	batch := usersAfter(tx, req.After)
	if c.State != pb.Case_CLOSED {
		return &pb.FinishCaseResponse{}, nil
	}
	if len(batch) == 0 {
		expire(tx, c)
		return &pb.FinishCaseResponse{}, nil
	}
	var erased []pb.CaseUserKey
	for _, key := range batch {
		if row, _ := trust.Users.Get(tx, key); row.Erased {
			erased = append(erased, key)
		} else if row.Party {
			trust.NotifyParty(tx, c, key, true)
		}
	}
	eraseUsers(tx, c, erased)
	trust.Save(tx, c)
	tx.Continue(&pb.FinishCaseRequest{After: batch[len(batch)-1].User})
	return &pb.FinishCaseResponse{}, nil
}

// forget deletes an erased user's data, or defers that until the case closes.
func forget(tx *entity.Tx, req *pb.ForgetCaseUserRequest) (*pb.ForgetCaseUserResponse, error) {
	c := trust.Cases.Edit(tx)
	key := pb.CaseUserKey{User: req.User}
	if !trust.Users.Has(tx, key) {
		return &pb.ForgetCaseUserResponse{}, nil
	}
	c.AboutErased = c.AboutErased || key == trust.UserKey(tx, c.About)
	if outlivesAccounts(c) {
		trust.Users.Put(tx, key, &pb.CaseUser{Erased: true})
	} else {
		if c.AboutErased && c.State != pb.Case_CLOSED {
			trust.Close(tx, c)
		}
		eraseUsers(tx, c, []pb.CaseUserKey{key})
	}
	trust.Save(tx, c)
	return &pb.ForgetCaseUserResponse{}, nil
}

// outlivesAccounts reports whether staff must still decide a case after its users are erased.
func outlivesAccounts(c *pb.Case) bool {
	return c.State != pb.Case_CLOSED && c.Queue != 0 && c.Kind != pb.Case_SUPPORT && c.Kind != pb.Case_APPEAL && c.Kind != pb.Case_AD
}

// eraseUsers deletes the users' IDs, reports and content, and all entries if the case is about one of them.
// A reviewer's entries only lose their author.
func eraseUsers(tx *entity.Tx, c *pb.Case, users []pb.CaseUserKey) {
	isErased := func(id string) bool { return slices.Contains(users, trust.UserKey(tx, id)) }
	for key, entry := range trust.Entries.Scan(tx, nil) {
		switch {
		case isErased(c.About) || isErased(entry.Party) || isErased(entry.Author) && entry.Evidence != nil:
			trust.DeleteEntry(tx, entry)
		case isErased(entry.Author):
			entry = proto.CloneOf(entry)
			entry.Author = ""
			trust.Entries.Put(tx, key, entry)
		case isErased(entry.Evidence.GetImportedBy()):
			entry = proto.CloneOf(entry)
			entry.Evidence.ImportedBy = ""
			trust.Entries.Put(tx, key, entry)
		}
	}
	for _, id := range []*string{&c.About, &c.Assignee, &c.FirstReviewer} {
		if isErased(*id) {
			*id = ""
		}
	}
	for _, key := range users {
		trust.Users.Delete(tx, key)
	}
}
