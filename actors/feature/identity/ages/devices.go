package ages

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Underage lockouts are stored on a separate entity per device, so that a rejected child cannot retry with
// a new account on the same phone. The entity does not record who used the device.

// minUniqueDeviceID is the minimum length of a device ID that is assumed to be unique. Shorter IDs, such
// as "phone", may be shared by many users.
const minUniqueDeviceID = 16

var refusals = entity.OneRow[pb.AgeRefusal]()

// deviceName returns the name of a device's entity. The space prevents collisions with usernames.
func deviceName(id string) string { return "device " + id }

// blockDevice locks a device out of declaring ages until the given time, in Unix milliseconds.
func blockDevice(tx *entity.Tx, device string, until int64) {
	if name := deviceName(device); len(device) >= minUniqueDeviceID {
		tx.Tell(entity.Name(tx.Self().Tenant, name), &pb.RefuseDeviceRequest{Name: name, Until: until})
	}
}

func refuseDevice(tx *entity.Tx, req *pb.RefuseDeviceRequest) (*pb.RefuseDeviceResponse, error) {
	refusals.Put(tx, &pb.AgeRefusal{Until: req.Until})
	return &pb.RefuseDeviceResponse{}, nil
}

func deviceRefusal(v *entity.View, _ *pb.DeviceRefusalRequest) (*pb.DeviceRefusalResponse, error) {
	refusal, _ := refusals.Get(v)
	return &pb.DeviceRefusalResponse{Until: user.AgeRefused(v, refusal.GetUntil())}, nil
}
