package signin

import (
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// Whoever holds an unlocked phone can let a device of their own in, and answer the warning. So each new
// device is asked about again when the phone is back with its owner, and no earlier answer counts for that.
// Asking for a confirmation before a link would not do: the code for it arrives on the same phone.

var remindAfter = policy.NewDuration("new_device_reminder", 3*time.Hour, policy.Setting[time.Duration]{Min: time.Second, Max: user.MaxProbation,
	About: "is how long after a sign-in on a new device the other devices ask about it again, whatever was answered before. " +
		"3 h: whoever had borrowed an unlocked phone has given it back."})

// remind runs when the reminder of the caller's device is due. It may run early.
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

// reminded reports whether the caller is asked again about a device. Younger ones are, too: a thief can sign
// the phone out and link it again.
func reminded(v entity.Viewer, key pb.KnownDeviceKey, device *pb.KnownDevice) bool {
	mine, _ := user.KnownDevices.Get(v, thisDevice(v))
	return device.Reminder != nil && !within(v, device.Reminder.At, remindAfter.Of(v)) &&
		key != thisDevice(v) && !user.OnProbation(v, mine) && !slices.Contains(device.AcceptedBy, v.Caller().Device)
}

// endReminder ends the reminder of a device. If the caller's has one itself, it may be the thief's other
// device, and ends it only for itself.
func endReminder(tx *entity.Tx, device *pb.KnownDevice) {
	if mine, _ := user.KnownDevices.Get(tx, thisDevice(tx)); mine.GetReminder() == nil {
		device.Reminder, device.AcceptedBy = nil, nil
		return
	}
	device.AcceptedBy = slices.DeleteFunc(device.AcceptedBy, func(id string) bool { return !user.KnownDevices.Has(tx, pb.KnownDeviceKey{Device: id}) })
	device.AcceptedBy = append(device.AcceptedBy, tx.Caller().Device)
}
