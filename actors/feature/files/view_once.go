package files

import (
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// openFor is how long the device that has opened an image can fetch it. A minute: a connection may break.
const openFor = time.Minute

var openings = entity.TableBy[pb.OpenedOnceKey]()

// beginOnce completes the row of a new image that opens once. Its recipients are the members of this moment.
func beginOnce(tx *entity.Tx, seq uint64, row *pb.MessageFiles) error {
	info := conversation.Of(tx)
	if info.Large || conversation.HidesMembers(tx) {
		return entity.Errorf(entity.Denied, "pictures that open once are only for direct conversations and small groups")
	}
	row.Unopened = max(1, info.Members) - 1
	closeAt(tx, seq, row, tx.Now().Add(viewOnceTTL.Of(tx)))
	return nil
}

func closeAt(tx *entity.Tx, seq uint64, row *pb.MessageFiles, when time.Time) {
	row.Until = when.UnixMilli()
	tx.TellAt(pb.MessageFilesKey{Seq: seq}.AppendTo(nil), when, &pb.CloseOnceRequest{Seq: seq})
}

func endOnce(tx *entity.Tx, seq uint64) {
	openings.DeleteAll(tx, pb.OpenedOnceBySeq(seq))
	tx.CancelTimer(pb.MessageFilesKey{Seq: seq}.AppendTo(nil), &pb.CloseOnceRequest{})
}

// open emits no event: that would be a read receipt which nobody can turn off.
func open(tx *entity.Tx, req *pb.OpenOnceRequest) (*pb.OpenOnceResponse, error) {
	me, err := mayOpen(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	row := attached.Edit(tx, pb.MessageFilesKey{Seq: req.Seq})
	owner, id := parseRef(tx, row.Refs[0])
	if _, err := entity.Ask[*pb.LocateFileResponse](tx, &pb.FindFileRequest{Owner: owner, Id: id}); err != nil {
		return nil, err // The only look must not be spent on an image that waits for the scanner.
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

// mayOpen returns the caller's row, or why they cannot open an image. The author gets the same answer
// whether it was opened or not.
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
		return nil, entity.Errorf(entity.Invalid, "message %d has no picture that opens once", seq)
	case event.By == me.UserId || me.Since >= seq:
		return nil, entity.Errorf(entity.Expired, "only those to whom this picture was sent can open it")
	case row.Closed || openings.Has(v, pb.OpenedOnceKey{Seq: seq, Member: me.Number}):
		return nil, errOpened()
	}
	return me, nil
}

// requireOpen returns an error unless the caller's device has just opened an image.
func requireOpen(v entity.Viewer, seq uint64, me *pb.Member) error {
	opened, ok := openings.Get(v, pb.OpenedOnceKey{Seq: seq, Member: me.Number})
	switch since := v.Now().Sub(time.UnixMilli(opened.GetAt())); {
	case !ok:
		return entity.Errorf(entity.Denied, "this picture opens once: call Files.Open first")
	case opened.Device != v.Caller().Device || since.Abs() > openFor:
		return errOpened()
	}
	return nil
}

func errOpened() error {
	return entity.Errorf(entity.Expired, "this picture opens once, and cannot be opened any more")
}

func closeOnce(tx *entity.Tx, req *pb.CloseOnceRequest) (*pb.CloseOnceResponse, error) {
	key := pb.MessageFilesKey{Seq: req.Seq}
	row := attached.Edit(tx, key)
	if row.Until == 0 || row.Closed {
		return &pb.CloseOnceResponse{}, nil
	}
	if wait := time.UnixMilli(row.Until).Sub(tx.Now()); wait > 0 { // The timer has run early, or a clock that was ahead has set it.
		closeAt(tx, req.Seq, row, tx.Now().Add(min(wait, viewOnceTTL.Of(tx))))
	} else {
		row.Closed = true
		tellOwners(tx, row.Refs, true)
	}
	attached.Put(tx, key, row)
	return &pb.CloseOnceResponse{}, nil
}
