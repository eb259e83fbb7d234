package live

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// maxOwn limits a user's simultaneous live locations, because the device sends every update to each
// conversation.
const maxOwn = 10

var owned = entity.TableBy[pb.OwnLiveShareKey]()

func mayStart(v *entity.View, req *pb.MayStartLiveRequest) (*pb.MayStartLiveResponse, error) {
	switch unmet := user.RequireMet(v); {
	case unmet != nil:
		return nil, unmet
	case !user.Consented(v, purpose):
		return nil, errLiveLocationConsentRequired
	case full(v, req.ConversationId):
		return nil, errTooManyLiveLocations.With(maxOwn)
	}
	device := v.Caller().Device
	return &pb.MayStartLiveResponse{Source: &pb.LiveSource{Device: device, RevokedThrough: revokedThrough(v, device)}}, nil
}

// full reports whether the user already has maxOwn live locations in other conversations.
func full(v entity.Viewer, conversation uint64) bool {
	others := 0
	for key := range owned.Scan(v, nil) {
		if key.Conversation != conversation {
			others++
		}
	}
	return others >= maxOwn
}

func revokedThrough(v entity.Viewer, device string) int64 {
	dead, _ := user.SignedOut.Get(v)
	return user.RevokedThrough(dead, device)
}

// isSourceValid reports whether the user may still share a live location from the given device.
func isSourceValid(v entity.Viewer, from *pb.LiveSource) bool {
	return enabled.Of(v) && user.Consented(v, purpose) && len(user.Requirements(v)) == 0 && !user.IsErased(v) &&
		revokedThrough(v, from.GetDevice()) == from.GetRevokedThrough()
}

// note records or removes a share. It repeats the checks of mayStart, because a sign-out or consent
// withdrawal since then could not have found this share to end it.
func note(tx *entity.Tx, req *pb.NoteLiveRequest) (*pb.NoteLiveResponse, error) {
	key := pb.OwnLiveShareKey{Conversation: req.ConversationId}
	switch row, _ := owned.Get(tx, key); {
	case req.Until == 0 && row.GetSeq() == req.Seq:
		owned.Delete(tx, key)
		tx.Emit(&pb.OwnLiveChanged{})
	case req.Until == 0:
	case !isSourceValid(tx, req.Source) || full(tx, req.ConversationId):
		endOwnShare(tx, key, req.Seq)
	default:
		owned.Put(tx, key, &pb.OwnLiveShare{Seq: req.Seq, Until: req.Until, Device: req.Source.GetDevice()})
		tx.Emit(&pb.OwnLiveChanged{})
	}
	return &pb.NoteLiveResponse{}, nil
}

// viewers runs on the sender's entity. It treats members as acquaintances, because the sender chose to
// share with this conversation.
func viewers(v *entity.View, req *pb.LiveViewersRequest) (*pb.LiveViewersResponse, error) {
	resp := &pb.LiveViewersResponse{Lasts: isSourceValid(v, req.Source)}
	if !resp.Lasts {
		return resp, nil
	}
	minor := user.IsMinor(v)
	for _, id := range req.Among {
		if other := v.Person(id); user.May(v, user.Requester{Caller: other, Acquainted: true, IgnoreAutoAccepted: minor}, pb.PrivacyAction_SEE_LIVE).Allowed {
			resp.Users = append(resp.Users, other.Number)
		}
	}
	return resp, nil
}

func own(v *entity.View, _ *pb.OwnLiveRequest) (*pb.OwnLiveResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.OwnLiveResponse{}
	if !enabled.Of(v) {
		return resp, nil
	}
	resp.MaxSeconds = uint32(maxDuration.Of(v) / time.Second)
	for key, row := range owned.Scan(v, nil) {
		if row.Until > v.Now().UnixMilli() {
			resp.Live = append(resp.Live, &pb.OwnLiveResponse_Item{
				ConversationId: key.Conversation,
				Seq:            row.Seq,
				Until:          row.Until,
				Here:           row.Device == v.Caller().Device,
			})
		}
	}
	return resp, nil
}

// endOwnShare tells a conversation to end the user's live location. The conversation confirms with Note.
func endOwnShare(tx *entity.Tx, key pb.OwnLiveShareKey, seq uint64) {
	tx.Tell(entity.Conversation(tx.Self().Tenant, key.Conversation), &pb.EndLiveRequest{Seq: seq})
}

func endOwnShares[E proto.Message](tx *entity.Tx, _ E) error {
	for key, row := range owned.Scan(tx, nil) {
		endOwnShare(tx, key, row.Seq)
	}
	return nil
}

func onConsentWithdrawn(tx *entity.Tx, said *pb.ConsentWithdrawn) error {
	if said.Purpose != purpose.Name {
		return nil
	}
	return endOwnShares(tx, said)
}

// onDeviceSignedOut ends the live locations of signed-out devices, which can no longer send updates and
// may have been stolen.
func onDeviceSignedOut(tx *entity.Tx, out *pb.DeviceSignedOut) error {
	for key, row := range owned.Scan(tx, nil) {
		if row.Device == out.DeviceId || out.DeviceId == "" && row.Device != out.KeptDeviceId {
			endOwnShare(tx, key, row.Seq)
		}
	}
	return nil
}
