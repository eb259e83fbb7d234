package files

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// openFor is how long a device can download a view-once image after opening it. It allows for a retry
// after a dropped connection.
const openFor = time.Minute

var openings = entity.TableBy[pb.OpenedOnceKey]()

// beginOnce initializes the row of a new view-once image. The recipients are the current members, except bots.
func beginOnce(tx *entity.Tx, seq uint64, row *pb.MessageFiles) error {
	info := conversation.Of(tx)
	people := int(info.Members) - len(info.Bots)
	allowed := !info.Large && !conversation.HidesMembers(tx) && !conversation.IsThread(tx)
	if conversation.IsGroupThread(tx) {
		var group *pb.GetGroupResponse
		var access *pb.PostAccessResponse
		entity.Together(tx,
			func() { group = groupOf(tx) },
			func() { access = conversation.ParentPostAccess(tx, tx.Caller().User) })
		people = int(group.GetMembers()) - len(access.GetBots())
		allowed = group != nil && !group.Large
	}
	if !allowed {
		return errViewOnceNotAllowed
	}
	row.Unopened = uint32(max(0, people-1))
	closeAt(tx, seq, row, tx.Now().Add(viewOnceTTL.Of(tx)))
	return nil
}

// groupOf returns the group of a thread as the caller sees it, or nil.
func groupOf(v entity.Viewer) *pb.GetGroupResponse {
	return entity.AskOptional[*pb.GetGroupResponse](v, &pb.GetGroupRequest{ConversationId: conversation.ChatOf(v)})
}

func closeAt(tx *entity.Tx, seq uint64, row *pb.MessageFiles, when time.Time) {
	row.Until = when.UnixMilli()
	tx.TellAt(pb.MessageFilesKey{Seq: seq}.AppendTo(nil), when, &pb.CloseOnceRequest{Seq: seq})
}

func endOnce(tx *entity.Tx, seq uint64) {
	openings.DeleteAll(tx, pb.OpenedOnceBySeq(seq))
	tx.CancelTimer(pb.MessageFilesKey{Seq: seq}.AppendTo(nil), &pb.CloseOnceRequest{})
}

// open emits no event, because that would act as a read receipt that users cannot turn off.
func open(tx *entity.Tx, req *pb.OpenOnceRequest) (*pb.OpenOnceResponse, error) {
	me, err := mayOpen(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	row := attached.Edit(tx, pb.MessageFilesKey{Seq: req.Seq})
	owner, id := parseRef(tx, row.Refs[0])
	if _, err := entity.Ask[*pb.LocateFileResponse](tx, &pb.FindFileRequest{Owner: owner, Id: id}); err != nil {
		return nil, err // Do not use up the single view on an image that is still quarantined.
	}
	if conversation.IsThread(tx) {
		if me, err = conversation.AddParticipant(tx, me.UserId); err != nil {
			return nil, err
		}
	}
	openings.Put(tx, pb.OpenedOnceKey{Seq: req.Seq, Member: me.Number}, &pb.OpenedOnce{At: tx.Now().UnixMilli(), Device: tx.Caller().Device})
	row.Unopened -= min(1, row.Unopened)
	if end := tx.Now().Add(openFor); row.Unopened == 0 || row.Until < end.UnixMilli() {
		closeAt(tx, req.Seq, row, end)
	}
	attached.Put(tx, pb.MessageFilesKey{Seq: req.Seq}, row)
	return &pb.OpenOnceResponse{Seconds: uint32(openFor / time.Second)}, nil
}

func openable(v *entity.View, req *pb.OpenableRequest) (*pb.OpenableResponse, error) {
	_, err := mayOpen(v, req.Seq)
	if err != nil && entity.Public(err).Code != entity.Expired {
		return nil, err
	}
	return &pb.OpenableResponse{Yes: err == nil}, nil
}

// mayOpen returns the caller's membership, or an error if the caller cannot open the view-once image at
// seq. The author's error does not reveal whether anyone has opened it.
func mayOpen(v entity.Viewer, seq uint64) (*pb.Member, error) {
	me, err := conversation.RequireFileAccess(v)
	if err != nil {
		return nil, err
	}
	event, message, err := conversation.Message(v, seq)
	if err != nil {
		return nil, err
	}
	row, _ := attached.Get(v, pb.MessageFilesKey{Seq: seq})
	switch {
	case message.Revoked:
		return nil, conversation.ErrRevoked.With(seq)
	case row.GetUntil() == 0:
		return nil, errNotViewOnce.With(seq)
	case event.By == me.UserId || me.Since >= seq || conversation.IsThread(v) && groupOf(v).GetMe().GetJoinedAt() > event.At:
		return nil, errNotViewOnceRecipient
	case row.Closed || openings.Has(v, pb.OpenedOnceKey{Seq: seq, Member: me.Number}):
		return nil, errViewOnceExpired
	}
	return me, nil
}

// requireOpen returns an error unless the caller's device opened the image within the last openFor.
func requireOpen(v entity.Viewer, seq uint64, me *pb.Member) error {
	opened, ok := openings.Get(v, pb.OpenedOnceKey{Seq: seq, Member: me.Number})
	switch since := v.Now().Sub(time.UnixMilli(opened.GetAt())); {
	case !ok:
		return errViewOnceNotOpened
	case opened.Device != v.Caller().Device || since.Abs() > openFor:
		return errViewOnceExpired
	}
	return nil
}

func closeOnce(tx *entity.Tx, req *pb.CloseOnceRequest) (*pb.CloseOnceResponse, error) {
	key := pb.MessageFilesKey{Seq: req.Seq}
	row := attached.Edit(tx, key)
	if row.Until == 0 || row.Closed {
		return &pb.CloseOnceResponse{}, nil
	}
	if wait := time.UnixMilli(row.Until).Sub(tx.Now()); wait > 0 { // The timer fired early, or the clock was set back.
		closeAt(tx, req.Seq, row, tx.Now().Add(min(wait, viewOnceTTL.Of(tx))))
	} else {
		row.Closed = true
		tellOwners(tx, row, true)
	}
	attached.Put(tx, key, row)
	return &pb.CloseOnceResponse{}, nil
}
