package ages

import (
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// A device is an entity of its own, so that a child who was refused cannot try another birth
// date with another account on the same phone. It does not know who has used the device.

// minUniqueDeviceID is the length from which the id of a device names one installation. Shorter ones, such as
// "phone", are those of many people.
const minUniqueDeviceID = 16

var refusals = entity.OneRow[pb.AgeRefusal]()

// deviceName returns the name of a device's entity. The space keeps it apart from usernames.
func deviceName(id string) string { return "device " + id }

// blockDevice tells a device that it was used by somebody who is too young.
func blockDevice(tx *entity.Tx, device string, until int64) {
	if name := deviceName(device); len(device) >= minUniqueDeviceID {
		tx.Tell(entity.Name(tx.Self().Tenant, name), &pb.RefuseDeviceRequest{Name: name, Until: until})
	}
}

// blockAllDevices is blockDevice for all devices of the user.
func blockAllDevices(tx *entity.Tx) {
	for key := range user.Devices.Scan(tx, nil) {
		blockDevice(tx, key.Device, tx.Now().Add(user.AgeRetryDelay.Of(tx)).UnixMilli())
	}
}

// beforeDeleteAccount keeps somebody whose account is frozen from beginning anew at once.
func beforeDeleteAccount(tx *entity.Tx, _ *pb.DeleteAccountRequest) error {
	if user.FrozenUntil(tx) != 0 {
		blockAllDevices(tx)
	}
	return nil
}

func refuseDevice(tx *entity.Tx, req *pb.RefuseDeviceRequest) (*pb.RefuseDeviceResponse, error) {
	refusals.Put(tx, &pb.AgeRefusal{Until: req.Until})
	return &pb.RefuseDeviceResponse{}, nil
}

func deviceRefusal(v *entity.View, _ *pb.DeviceRefusalRequest) (*pb.DeviceRefusalResponse, error) {
	refusal, _ := refusals.Get(v)
	return &pb.DeviceRefusalResponse{Until: user.AgeRefused(v, refusal.GetUntil())}, nil
}
