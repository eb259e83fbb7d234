package conversation

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// The admin log is the only place that retains the original content of edited and revoked messages. It
// does so only where this is disclosed to members, and never for content that must be deleted before the
// entry expires.

var keepsOriginals = policy.NewBool("admin_log_originals", false, policy.Setting[bool]{
	Profiles: map[string]bool{"chatters": true, "kaliu": true},
	About: "lets moderators of large groups, channels and tribes read the original content of edited and revoked messages for " +
		"48 hours. If false, the content is deleted immediately. The chatters and kaliu profiles enable it because their " +
		"rules require it."})

const (
	// adminLogTTL is how long an entry is shown, as in Telegram.
	adminLogTTL = 48 * time.Hour
	// purgeSlack is the longest delay before an expired entry is deleted. The delay lets one Step purge
	// several minutes of entries.
	purgeSlack = 4 * time.Minute
	// adminLogBatch limits the entries that one Step or query reads. An entry can be as large as two
	// messages.
	adminLogBatch = 200
)

var (
	adminLog     = entity.TableBy[pb.AdminLogRowKey]()
	adminLogHead = entity.OneRow[pb.AdminLogHead]()
)

// Audit appends act to the admin log, if the conversation has one, and fills in the time and the caller.
// Call it before emitting the corresponding event, because the entry is visible only to members who can
// read that event. The user in act.UserId must have a row that refers to this conversation, so that
// erasure finds the entry.
func Audit(tx *entity.Tx, act *pb.AdminLogEntry) { audit(tx, &pb.AdminLogRow{Act: act}) }

// AuditAsCaller is like Audit, but records the caller even in a tell, which otherwise counts as the server's act.
func AuditAsCaller(tx *entity.Tx, act *pb.AdminLogEntry) {
	audit(tx, &pb.AdminLogRow{Act: act, By: lookupMember(tx, tx.Caller()).GetNumber()})
}

// AuditFromChild is like Audit, but for a tell from a conversation nested in this tribe. It attributes the
// entry to the tell's caller.
func AuditFromChild(tx *entity.Tx, act *pb.AdminLogEntry) {
	audit(tx, &pb.AdminLogRow{Act: act, By: lookupMember(tx, tx.Caller()).GetNumber()})
}

// AuditSetting logs a setting change, unless from equals to.
func AuditSetting(tx *entity.Tx, name, from, to string) {
	if from != to {
		Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_SETTING_CHANGED, Name: name, From: from, To: to})
	}
}

// AuditSettings logs changes to the settings that are common to groups and tribes.
func AuditSettings(tx *entity.Tx, from, to *pb.Conversation) {
	settings := func(c *pb.Conversation) [][2]string {
		p := c.Permissions
		return [][2]string{
			{"name", c.Name}, {"announcement", c.Announcement}, {"history_hidden", strconv.FormatBool(c.HistoryHidden)}, {"join_rule", c.JoinRule.String()},
			{"send", p.Send.String()}, {"invite", p.Invite.String()}, {"change_info", p.ChangeInfo.String()}, {"pin", p.Pin.String()},
			{"withheld", strings.Trim(fmt.Sprint(p.Withheld), "[]")}, {"username", c.Username},
			{"slow_mode_seconds", strconv.Itoa(int(c.SlowModeSeconds))},
		}
	}
	after := settings(to)
	for i, before := range settings(from) {
		AuditSetting(tx, before[0], before[1], after[i][1])
	}
}

// AuditMessage logs that the caller is about to edit a message, or to revoke it if after is nil. Changes
// to the caller's own messages are logged only if the original content is retained.
func AuditMessage(tx *entity.Tx, message *entity.Event, sent *pb.MessageSent, after *pb.Content) {
	if IsThread(tx) {
		auditInChat(tx, message, sent, after)
		return
	}
	row := &pb.AdminLogRow{Act: &pb.AdminLogEntry{What: pb.AdminLogEntry_DELETED, UserId: message.By, Seq: message.Seq}}
	if after != nil {
		row.Act.What = pb.AdminLogEntry_EDITED
	}
	if mayKeepOriginal(tx, message, sent) {
		row.Act.Before = sent.Content
		row.Act.After = after
		row.Wrote = sent.Edited
	} else if message.By != "" && message.By == tx.Caller().User {
		return
	}
	audit(tx, row)
}

// auditInChat passes a change in a thread to the admin log of its chat, which alone knows whether it retains originals.
func auditInChat(tx *entity.Tx, message *entity.Event, sent *pb.MessageSent, after *pb.Content) {
	root := Of(tx).Post
	switch {
	case message.By == "":
	case keepsOriginals.Of(tx) && isRetainable(tx, message, sent):
		act := &pb.AdminLogEntry{
			What: pb.AdminLogEntry_DELETED, UserId: message.By, Seq: root, ThreadId: tx.Self().ID, ReplySeq: message.Seq, Before: sent.Content, After: after,
		}
		if after != nil {
			act.What = pb.AdminLogEntry_EDITED
		}
		TellChat(tx, &pb.AuditReplyRequest{Act: act})
	case after == nil && message.By != tx.Caller().User:
		TellChat(tx, &pb.CommentDeletedRequest{Seq: root, User: tx.Person(message.By).Number})
	}
}

// AuditReply logs a change in one of the conversation's threads. It skips the comments on restricted posts, which the
// log's readers may not be allowed to see.
func AuditReply(tx *entity.Tx, act *pb.AdminLogEntry) {
	if author, _ := Member(tx, act.GetUserId()); author == nil || IsRestrictedPost(tx, act.Seq) {
		return
	}
	root := tx.Event(act.Seq)
	switch {
	case OriginalsRetention(tx) != 0 && isMessage(root) && outlivesEntry(tx, root, root.Body.(*pb.MessageSent)): // A reply expires with its root.
		AuditFromChild(tx, proto.CloneOf(act))
	case act.What == pb.AdminLogEntry_DELETED && act.UserId != tx.Caller().User:
		AuditFromChild(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_COMMENT_DELETED, UserId: act.UserId, Seq: act.Seq})
	}
}

// OriginalsRetention returns how long the admin log retains the original content of edited and revoked
// messages, or 0 if it does not.
func OriginalsRetention(v entity.Viewer) time.Duration {
	if info := Of(v); keepsOriginals.Of(v) && IsManaged(info) && (info.Large || info.Type != pb.Conversation_GROUP) {
		return adminLogTTL
	}
	return 0
}

func mayKeepOriginal(tx *entity.Tx, message *entity.Event, sent *pb.MessageSent) bool {
	if OriginalsRetention(tx) == 0 || !isRetainable(tx, message, sent) || IsRestrictedPost(tx, message.Seq) {
		return false
	}
	return message.By != "" || sent.System || HidesMembers(tx) && !Of(tx).Signatures // In all other cases, the author was erased.
}

// isRetainable reports whether nothing requires a message's content to be deleted before a new entry expires. These
// exclusions leave the author's erasure as the only other deletion that must find an entry.
func isRetainable(tx *entity.Tx, message *entity.Event, sent *pb.MessageSent) bool {
	return sent.Forwarded == nil && !sent.Content.GetImage().GetOnce() && outlivesEntry(tx, message, sent)
}

// outlivesEntry reports whether a message has no timer, and reaches message_ttl only after a new entry is purged.
func outlivesEntry(tx *entity.Tx, message *entity.Event, sent *pb.MessageSent) bool {
	life := entity.MessageTTL.Of(tx)
	return sent.AutoDeleteSeconds == 0 && (life == policy.Unlimited || tx.Now().Sub(tx.EventTime(message))+adminLogTTL+purgeSlack <= life)
}

func audit(tx *entity.Tx, row *pb.AdminLogRow) {
	if info := Of(tx); !IsManaged(info) || info.DissolvedAt != 0 {
		return
	}
	row.Act.At = tx.Now().UnixMilli()
	row.Next = tx.Head().Seq + 1
	if !tx.IsTell() {
		row.By = lookupMember(tx, tx.Caller()).GetNumber()
	}
	head := adminLogHead.Edit(tx)
	head.Last++
	if head.Last == 1 {
		tx.TellAtAnonymous(nil, tx.Now().Add(adminLogTTL+purgeSlack), &pb.PurgeAdminLogRequest{})
	} else if last, _ := adminLog.Get(tx, pb.AdminLogRowKey{Number: head.Last - 1}); last.GetAct().GetAt() > row.Act.At {
		tx.TellAtAnonymous(nil, tx.Now(), &pb.PurgeAdminLogRequest{}) // The clock moved backward, so the scheduled purge may be too late.
	}
	adminLogHead.Put(tx, head)
	adminLog.Put(tx, pb.AdminLogRowKey{Number: head.Last}, row)
}

// AdminLog returns a page of entries, newest first, and the cursor of the next page. It includes entries
// numbered below before (0 for the first page) that match wanted and are visible to the caller. It does
// not check the SEE_LOG right.
func AdminLog(v *entity.View, before uint64, limit int, wanted func(*pb.AdminLogEntry) bool) (page []*pb.AdminLogEntry, cursor string) {
	if before == 0 {
		before = math.MaxUint64
	}
	scope := v.ReadScope(v.Caller())
	reader := NewReader(v, v.Caller())
	looked := 0
	weight := 0
	rows := adminLog.ScanBefore(v, pb.AdminLogRowKey{Number: before})
	entity.Prefetch2(v, rows, adminLogBatch, func(_ pb.AdminLogRowKey, row *pb.AdminLogRow) { canSeeEntry(scope, reader, row) })
	for key, row := range rows {
		looked++
		if looked > adminLogBatch || len(page) == limit {
			return page, entity.Cursor(before)
		}
		act := proto.CloneOf(row.Act)
		act.By = Name(v, row.By)
		if act.What == pb.AdminLogEntry_JOINED && act.How != pb.Admission_ADDED && act.How != pb.Admission_APPROVED {
			act.By = act.UserId // The joining user may not have had a member number yet.
		}
		if !isEntryExpired(v, act) && wanted(act) && canSeeEntry(scope, reader, row) {
			// Hide the content from tenant callers, who may not read messages, and if the policy or the
			// post's audience has changed since the entry was written.
			if v.Caller().IsTenant() || OriginalsRetention(v) == 0 || act.Seq != 0 && (v.Event(act.Seq) == nil || IsRestrictedPost(v, act.Seq)) {
				act.Before, act.After = nil, nil
			}
			weight += entity.EncodedSize(act)
			if weight > entity.MaxPageBytes && len(page) > 0 {
				return page, entity.Cursor(before)
			}
			page = append(page, act)
		}
		before = key.Number
	}
	return page, ""
}

// canSeeEntry reports whether the viewer had access to the events that an entry refers to.
func canSeeEntry(scope entity.ReadScope, r *Reader, row *pb.AdminLogRow) bool {
	missed := func(seq uint64) bool { return seq != 0 && !scope.Covers(seq) }
	switch author := row.Act.UserId; {
	case slices.ContainsFunc([]uint64{row.Next, row.Wrote, row.Act.Seq}, missed):
		return false
	case row.Act.Seq == 0:
		return true
	case row.Act.ThreadId != 0 && !HasPosts(r.v) && r.Member() != nil && row.Act.Seq < FirstThreadRoot(r.member):
		return false
	case row.Act.ThreadId != 0 && HasPosts(r.v) && !Can(r.v, r.member, pb.Right_DELETE_MESSAGES): // A block can also hide the post.
		return scope.Allows(row.Act.Seq) && r.CanSeeUser(author)
	case !HasPosts(r.v):
		return scope.Allows(row.Act.Seq)
	default: // CanRead rejects all revoked posts, so repeat its other checks here.
		return author == "" || author == r.who.User || Can(r.v, r.member, pb.Right_DELETE_MESSAGES) || r.askAuthor(author, pb.Readers_MEMBERS).GetYes()
	}
}

// isEntryExpired reports whether an entry is past its TTL, or is dated in the future because the clock was
// wrong.
func isEntryExpired(v entity.Viewer, act *pb.AdminLogEntry) bool {
	at := time.UnixMilli(act.At)
	return v.Now().Sub(at) >= adminLogTTL || at.After(v.MaxNow().Add(purgeSlack))
}

// PurgeAdminLog deletes a batch of expired entries and schedules the next purge. It uses its own timer
// because the kernel's sweep can run up to 8 hours late.
func PurgeAdminLog(tx *entity.Tx) {
	var stay pb.AdminLogRowKey // the first entry to keep
	oldest := int64(math.MaxInt64)
	looked := 0
	for key, row := range adminLog.Scan(tx, nil) {
		// Timestamps can be out of order if the clock moved backward. An entry that is past its TTL
		// implies that all earlier entries are too.
		if aged := tx.Now().Sub(time.UnixMilli(row.Act.At)) >= adminLogTTL; aged || oldest == math.MaxInt64 && isEntryExpired(tx, row.Act) {
			stay.Number = key.Number + 1
			oldest = math.MaxInt64
		} else {
			oldest = min(oldest, row.Act.At)
		}
		looked++
		if looked == adminLogBatch {
			break
		}
	}
	if oldest == math.MaxInt64 && looked < adminLogBatch {
		ClearAdminLog(tx)
		return
	}
	if stay.Number > 0 {
		adminLog.DeleteRange(tx, pb.AdminLogRowKey{}, stay)
	}
	if oldest == math.MaxInt64 {
		tx.Continue(&pb.PurgeAdminLogRequest{})
	} else {
		tx.TellAtAnonymous(nil, time.UnixMilli(oldest).Add(adminLogTTL+purgeSlack), &pb.PurgeAdminLogRequest{})
	}
}

// ClearAdminLog deletes the whole admin log.
func ClearAdminLog(tx *entity.Tx) {
	if adminLogHead.Has(tx) {
		adminLog.DeleteAll(tx, nil)
		adminLogHead.Delete(tx)
		tx.CancelTimer(nil, &pb.PurgeAdminLogRequest{})
	}
}
