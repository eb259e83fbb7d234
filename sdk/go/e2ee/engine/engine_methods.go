package engine

import (
	"google.golang.org/protobuf/proto"

	pb "kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/e2ee/internal/device"
)

// engineMethods implement the service Engine.
var engineMethods = map[string]handler{
	"Engine.RecoveryKey": writes(func(d *device.Device, _ *pb.Empty) (proto.Message, error) {
		key, err := d.RecoveryKey()
		return &pb.RecoveryKeyValue{RecoveryKey: key}, err
	}),
	"Engine.ConfirmRecoveryKey": acts(func(d *device.Device, _ *pb.Empty) error { return d.ConfirmRecoveryKey() }),
	"Engine.Unlock":             acts(func(d *device.Device, req *pb.RecoveryKeyValue) error { return d.Unlock(req.RecoveryKey) }),
	"Engine.ResetIdentity":      acts(func(d *device.Device, _ *pb.Empty) error { return d.ResetIdentity() }),
	"Engine.RequestLink": writes(func(d *device.Device, _ *pb.Empty) (proto.Message, error) {
		link, code, err := d.RequestLink()
		return &pb.DeviceLink{Link: link, Code: code}, err
	}),
	"Engine.ApproveLink": acts(func(d *device.Device, req *pb.DeviceLink) error { return d.ApproveLink(req.Link, req.Code) }),

	"Engine.Safety": writes(func(d *device.Device, req *pb.UserRequest) (proto.Message, error) {
		safety, err := d.Safety(req.UserId)
		return &pb.SafetyNumber{UserId: req.UserId, Number: safety.Number, Verified: safety.Verified, Changed: safety.Changed}, err
	}),
	"Engine.SetVerified": acts(func(d *device.Device, req *pb.SafetyNumber) error {
		d.SetVerified(req.UserId, req.Number, req.Verified)
		return nil
	}),
	"Engine.AcceptIdentity": acts(func(d *device.Device, req *pb.UserRequest) error {
		d.AcceptIdentity(req.UserId)
		return nil
	}),
	"Engine.AcknowledgeMembers": acts(func(d *device.Device, req *pb.AcknowledgeMembersRequest) error {
		d.AcknowledgeMembers(req.ConversationId, req.UserIds)
		return nil
	}),
	"Engine.AllowUnencrypted": handle(allowUnencrypted),

	"Engine.StartSecretChat": writes(func(d *device.Device, req *pb.UserRequest) (proto.Message, error) {
		id, err := d.StartSecretChat(req.UserId)
		return &pb.ChatRequest{ConversationId: id}, err
	}),
	"Engine.OpenMessage": acts(func(d *device.Device, req *pb.MessageRequest) error {
		return d.OpenMessage(req.ConversationId, req.Seq)
	}),

	"Engine.Search": handle(search),
	"Engine.Evidence": reads(func(c *device.Chat, req *pb.MessageRequest) (proto.Message, error) {
		evidence, err := c.Evidence(req.Seq)
		return &pb.MessageEvidence{Seq: evidence.Seq, Payload: evidence.Payload, Key: evidence.Key}, err
	}),
	"Engine.Preview": writes(func(d *device.Device, req *pb.MessageRequest) (proto.Message, error) {
		found, err := d.Preview(req.ConversationId, req.Seq)
		return &pb.FoundMessage{ConversationId: found.Chat, Message: found.Event}, err
	}),

	"Engine.Upload":   handle(upload),
	"Engine.ReadFile": handle(readFile),

	"Engine.BackUp":  handle(backUp),
	"Engine.Restore": handle(restore),
}

func search(e *Engine, req *pb.LocalSearchRequest) (proto.Message, error) {
	resp := &pb.LocalSearchResponse{}
	return resp, e.read(func(d *device.Device) error {
		for _, found := range d.Search(req.Text, req.ConversationId, req.Limit) {
			resp.Messages = append(resp.Messages, &pb.FoundMessage{ConversationId: found.Chat, Message: found.Event})
		}
		return nil
	})
}

// allowUnencrypted tells the host before it stores the decision, so that a crash cannot let queued messages pass.
func allowUnencrypted(e *Engine, req *pb.ChatRequest) (proto.Message, error) {
	return nil, e.change(func(d *device.Device) error {
		err := d.AllowUnencrypted(req.ConversationId)
		if err == nil {
			e.publishChat(req.ConversationId, nil, false)
		}
		return err
	})
}
