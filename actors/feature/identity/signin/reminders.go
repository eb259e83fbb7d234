package signin

import (
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// An attacker holding an unlocked phone can link their own device and dismiss the warning. The user is
// therefore asked about each new device again a few hours later, when they probably have the phone back.
// Requiring a code before linking would not help, because the code arrives on the same phone.

var remindAfter = policy.NewDuration("new_device_reminder", 3*time.Hour, policy.Setting[time.Duration]{Min: time.Second, Max: user.MaxProbation,
	About: "is how long after a sign-in on a new device the user is asked to confirm it again, even if it was already approved. The delay " +
		"catches approvals made by someone who borrowed an unlocked phone."})

// remind notifies the user's devices that the reminder about the caller's device is due. It reschedules
// itself if the timer fires early.
func remind(tx *entity.Tx, _ *pb.RemindOfDeviceRequest) (*pb.RemindOfDeviceResponse, error) {
	switch device, _ := user.KnownDevices.Get(tx, thisDevice(tx)); {
	case device.GetReminder() == nil:
	case within(tx, device.Reminder.At, remindAfter.Of(tx)):
		remindLater(tx, device)
	default:
		tx.Emit(&pb.CredentialsChanged{})
	}
	return &pb.RemindOfDeviceResponse{}, nil
}

func remindLater(tx *entity.Tx, mine *pb.KnownDevice) {
	tx.TellAt(thisDevice(tx).AppendTo(nil), time.UnixMilli(mine.Reminder.At).Add(remindAfter.Of(tx)), &pb.RemindOfDeviceRequest{})
}

// reminded reports whether the caller should show the reminder about device. Newer devices also show it,
// because an attacker can make the owner's phone look new by signing it out and linking it again.
func reminded(v entity.Viewer, key pb.KnownDeviceKey, device *pb.KnownDevice) bool {
	mine, _ := user.KnownDevices.Get(v, thisDevice(v))
	return device.Reminder != nil && !within(v, device.Reminder.At, remindAfter.Of(v)) &&
		key != thisDevice(v) && !user.OnProbation(v, mine) && !slices.Contains(device.AcceptedBy, v.Caller().Device)
}

// endReminder dismisses the reminder about device. If the caller's own device is still unconfirmed, it may
// also be the attacker's, so the reminder is dismissed only there.
func endReminder(tx *entity.Tx, device *pb.KnownDevice) {
	if mine, _ := user.KnownDevices.Get(tx, thisDevice(tx)); mine.GetReminder() == nil {
		device.Reminder = nil
		device.AcceptedBy = nil
		return
	}
	device.AcceptedBy = slices.DeleteFunc(device.AcceptedBy, func(id string) bool { return !user.KnownDevices.Has(tx, pb.KnownDeviceKey{Device: id}) })
	device.AcceptedBy = append(device.AcceptedBy, tx.Caller().Device)
}
