package trust

import (
	"cmp"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Sanctions stores a user's sanctions. Account caches their combined effect, so start and end them only with
// the functions in this file. All except Impose run on the user's entity.
var Sanctions = entity.TableBy[pb.SanctionKey]()

// maxEndedSanctions limits a user's history. Removals by tribes are counted separately, so that a friendly
// moderator cannot push the decisions of staff out of it.
const maxEndedSanctions = 25

// Impose sanctions the user that c is about, and fills in the fields of s that follow from c and the caller.
// It runs on the case. For a removal without a case, it runs on the conversation, and c has no ID.
func Impose(tx *entity.Tx, c *pb.Case, s *pb.Sanction) {
	if c.About == "" || c.AboutErased {
		return
	}
	s.CaseId = c.Id
	s.Subject = c.Subject.GetType()
	s.Rule = cmp.Or(s.Rule, c.Reason)
	if s.Kind == pb.Sanction_DELISTED {
		s.ConversationId = c.Subject.ConversationId
	}
	if !s.Automated {
		s.Reviewer = AboutHash(tx, Actor(tx))
		s.TribeId = decidingTribe(tx, c)
	}
	if s.TribeId != 0 && tx.Caller().Limited { // The author may be a stranger to this moderator.
		s.Statement = ""
	}
	tx.Tell(entity.User(tx.Self().Tenant, c.About), &pb.ImposeSanctionRequest{Sanction: s})
}

// decidingTribe returns the tribe for which the caller has just decided c, or 0 if they decided as staff.
func decidingTribe(tx *entity.Tx, c *pb.Case) uint64 {
	if decision, _ := Entries.Get(tx, pb.CaseEntryKey{Seq: c.DecisionSeq}); decision.GetStaffOnly() || tx.Caller().IsTenant() {
		return 0
	}
	return c.TribeId
}

// AddSanction starts a sanction, and sets its ID, time and state. s must not be modified afterward.
func AddSanction(tx *entity.Tx, s *pb.Sanction) {
	pruneSanctions(tx, s.TribeId != 0)
	s.At = tx.Now().UnixMilli()
	s.State = pb.Sanction_ACTIVE
	if !tx.Caller().Repeated || s.Id == 0 {
		s.Id = DeriveCase(tx, fmt.Sprintln("sanction", tx.Self().ID, tx.Head().Seq, s.At)).ID
	}
	if s.Kind == pb.Sanction_REMOVED {
		s.State = pb.Sanction_ENDED
		s.EndedAt = s.At
		s.ContentRemoved = true
	}
	if s.Until != 0 {
		scheduleExpiry(tx, s)
	}
	tx.Emit(&pb.SanctionImposed{Sanction: forEvent(s)})
	putSanction(tx, s)
}

// LiftSanctions undoes the matching sanctions, and closes their open appeals.
func LiftSanctions(tx *entity.Tx, match func(*pb.Sanction) bool) {
	for _, s := range user.LatestFirst(Sanctions.Scan(tx, nil)) {
		if s.State == pb.Sanction_LIFTED || !match(s) {
			continue
		}
		s = proto.CloneOf(s)
		s.State = pb.Sanction_LIFTED
		s.EndedAt = cmp.Or(s.EndedAt, tx.Now().UnixMilli())
		if s.Kind == pb.Sanction_DELISTED {
			tx.Tell(entity.Conversation(tx.Self().Tenant, s.ConversationId), &pb.SetDelistedRequest{CaseId: s.CaseId})
		}
		if s.AppealState != 0 {
			tx.Tell(entity.Case(tx.Self().Tenant, s.Id), &pb.CloseAppealRequest{})
		}
		tx.CancelTimer(pb.SanctionKey{Id: s.Id}.AppendTo(nil), &pb.ExpireSanctionRequest{})
		tx.Emit(&pb.SanctionLifted{Sanction: forEvent(s)})
		putSanction(tx, s)
	}
}

// ExpireSanction ends a temporary sanction, or resets its timer if that fired early.
func ExpireSanction(tx *entity.Tx, id uint64) {
	switch s := Sanctions.Edit(tx, pb.SanctionKey{Id: id}); {
	case s.State != pb.Sanction_ACTIVE || s.Until == 0:
	case s.Until > tx.Now().UnixMilli():
		scheduleExpiry(tx, s)
	default:
		s.State = pb.Sanction_ENDED
		s.EndedAt = s.Until
		putSanction(tx, s)
	}
}

// Suspend suspends the user indefinitely, without a case. Another call only changes the statement.
func Suspend(tx *entity.Tx, statement string) {
	s := FindSanction(tx, func(s *pb.Sanction) bool { return IsActiveSuspension(s) && s.CaseId == 0 })
	switch {
	case s == nil:
		AddSanction(tx, &pb.Sanction{Kind: pb.Sanction_SUSPENDED, Statement: statement})
	case s.Statement != statement:
		s = proto.CloneOf(s)
		s.Statement = statement
		putSanction(tx, s)
	}
}

// FindSanction returns the user's newest matching sanction, or nil.
func FindSanction(v entity.Viewer, match func(*pb.Sanction) bool) *pb.Sanction {
	for _, s := range user.LatestFirst(Sanctions.Scan(v, nil)) {
		if match(s) {
			return s
		}
	}
	return nil
}

// IsActiveSuspension reports whether s currently suspends its user.
func IsActiveSuspension(s *pb.Sanction) bool { return isActive(s, pb.Sanction_SUSPENDED) }

// IsPageDelisted reports whether the user's page is delisted.
func IsPageDelisted(v entity.Viewer) bool {
	return FindSanction(v, func(s *pb.Sanction) bool {
		return isActive(s, pb.Sanction_DELISTED) && s.Subject == pb.CaseSubject_PAGE
	}) != nil
}

func isActive(s *pb.Sanction, kind pb.Sanction_Kind) bool {
	return s.State == pb.Sanction_ACTIVE && s.Kind == kind
}

// pruneSanctions makes room for one more sanction in the history of either tribes or staff.
func pruneSanctions(tx *entity.Tx, byTribe bool) {
	ended := 0
	for _, s := range user.LatestFirst(Sanctions.Scan(tx, nil)) {
		if s.State == pb.Sanction_ACTIVE || (s.TribeId != 0) != byTribe {
			continue
		}
		ended++
		if ended >= maxEndedSanctions {
			Sanctions.Delete(tx, pb.SanctionKey{Id: s.Id})
		}
	}
}

func scheduleExpiry(tx *entity.Tx, s *pb.Sanction) {
	tx.TellAtAnonymous(pb.SanctionKey{Id: s.Id}.AppendTo(nil), time.UnixMilli(s.Until), &pb.ExpireSanctionRequest{SanctionId: s.Id})
}

func forEvent(s *pb.Sanction) *pb.Sanction {
	s = proto.CloneOf(s)
	s.Statement = ""
	s.Reviewer = 0
	return s
}

// putSanction stores s and updates the account. The gateway reacts to the events that it emits.
func putSanction(tx *entity.Tx, s *pb.Sanction) {
	Sanctions.Put(tx, pb.SanctionKey{Id: s.Id}, s)
	old, _ := user.Accounts.Get(tx)
	account := user.Accounts.Edit(tx)
	account.Limited = FindSanction(tx, func(s *pb.Sanction) bool { return isActive(s, pb.Sanction_LIMITED) }) != nil
	account.SuspendedFor = FindSanction(tx, IsActiveSuspension).GetStatement()
	user.Accounts.Put(tx, account)
	if account.Limited != old.GetLimited() {
		tx.Emit(&pb.AccountLimitChanged{Limited: account.Limited})
	}
	switch account.SuspendedFor {
	case old.GetSuspendedFor():
	case "":
		user.LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_REINSTATED})
	default:
		user.LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_SUSPENDED, Detail: account.SuspendedFor})
		tx.Emit(&pb.UserRestricted{})
	}
}
