package encryption

import (
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

var deliveries = entity.TableBy[pb.DeliveryStateKey]()

// rosterNumbers yields the user numbers of a group's current members, or of both users of a direct
// conversation. A closed side must look like a user who is offline.
func rosterNumbers(v entity.Viewer) []uint64 {
	if conversation.Of(v).Type == pb.Conversation_DIRECT {
		return allNumbers.Of(v)
	}
	return currentNumbers.Of(v)
}

// These lists are cached, because every Ack needs one of them.
var (
	allNumbers = entity.NewDerived(conversation.Members, func(v entity.Viewer) (numbers []uint64) {
		for key := range conversation.Members.Scan(v, nil) {
			numbers = append(numbers, key.User)
		}
		return numbers
	})
	currentNumbers = entity.NewDerived(conversation.CurrentMembers, func(v entity.Viewer) (numbers []uint64) {
		for key := range conversation.CurrentMembers.Scan(v, nil) {
			numbers = append(numbers, key.User)
		}
		return numbers
	})
)

// setAddresses starts a new address at its member's position. The address is therefore entitled to the
// messages that none of the member's devices has stored yet.
func setAddresses(tx *entity.Tx, req *pb.SetAddressesRequest) (*pb.SetAddressesResponse, error) {
	m, current := conversation.Member(tx, req.UserId)
	direct := conversation.Of(tx).GetType() == pb.Conversation_DIRECT
	if m == nil || !current && !direct {
		return &pb.SetAddressesResponse{}, nil
	}
	joined := m.Since
	if direct { // Reopening a side changes Since, but earlier messages stay readable.
		joined = 0
	}
	key := pb.DeliveryStateKey{User: entity.UserNumber(tx.Self().Tenant, req.UserId)}
	old, _ := deliveries.Get(tx, key)
	row := &pb.DeliveryState{Acked: max(old.GetAcked(), joined)}
	for _, address := range req.Addresses {
		device := deviceOf(old, address)
		if device == nil || device.Acked < joined {
			device = &pb.DeliveryState_Device{Address: address, Since: row.Acked, Acked: row.Acked}
		}
		row.Devices = append(row.Devices, device)
	}
	if proto.Equal(row, old) {
		return &pb.SetAddressesResponse{}, nil
	}
	deliveries.Put(tx, key, row)
	info := conversation.Info.Edit(tx)
	info.Roster++
	conversation.Info.Put(tx, info)
	tx.SignalAnonymous(currentNumbers.Of(tx), &pb.RosterChanged{})
	eraseCiphertext(tx)
	return &pb.SetAddressesResponse{}, nil
}

// deviceOf returns the entry for an address, or nil. row may be nil.
func deviceOf(row *pb.DeliveryState, address string) *pb.DeliveryState_Device {
	i := slices.IndexFunc(row.GetDevices(), func(d *pb.DeliveryState_Device) bool { return d.Address == address })
	if i < 0 {
		return nil
	}
	return row.Devices[i]
}

func ack(tx *entity.Tx, req *pb.AckEncryptedRequest) (*pb.AckEncryptedResponse, error) {
	if _, err := require(tx); err != nil {
		return nil, err
	}
	key := pb.DeliveryStateKey{User: tx.Caller().Number}
	row := deliveries.Edit(tx, key)
	switch device := deviceOf(row, req.Address); {
	case device == nil:
		return nil, user.ErrAddressNotFound
	case req.Seq > tx.Head().Seq:
		return nil, entity.ErrFieldInvalid.With("seq", "must not be beyond the end of the log")
	case req.Seq > device.Acked:
		device.Acked = req.Seq
		row.Acked = max(row.Acked, req.Seq)
		deliveries.Put(tx, key, row)
		eraseDelivered(tx)
	}
	return &pb.AckEncryptedResponse{}, nil
}

// deliveredThrough returns the seq up to which every device has stored the messages. It stops early once that
// is at most floor. A member without devices counts as one device, so messages wait for their next one.
func deliveredThrough(tx *entity.Tx, floor uint64) uint64 {
	through := uint64(math.MaxUint64)
	for _, number := range rosterNumbers(tx) {
		row, _ := deliveries.Get(tx, pb.DeliveryStateKey{User: number})
		through = min(through, row.GetAcked())
		for _, device := range row.GetDevices() {
			through = min(through, device.Acked)
		}
		if through <= floor {
			break
		}
	}
	return through
}

// onMemberExit erases the messages that waited only for that member. It runs before the member is removed.
func onMemberExit[E proto.Message](tx *entity.Tx, _ E) error {
	if states.Has(tx) {
		continueSoon(tx)
	}
	return nil
}
