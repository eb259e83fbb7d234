package console

import (
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// actsAs is who people read in their security log when an operator has done something to their account.
const actsAs = "the operator"

type person struct {
	ID           string    `json:"id"`
	Name         string    `json:"name,omitempty"`
	Username     string    `json:"username,omitempty"`
	Online       bool      `json:"online"`
	Created      time.Time `json:"created,omitzero"`
	Used         time.Time `json:"used,omitzero"` // the day
	SuspendedFor string    `json:"suspended_for,omitempty"`
	Devices      []device  `json:"devices,omitzero"` // not in lists
}

type device struct {
	ID        string    `json:"id"`
	Name      string    `json:"name,omitempty"`
	App       string    `json:"app,omitempty"`
	Added     time.Time `json:"added,omitzero"`
	Connected time.Time `json:"connected,omitzero"` // the hour
}

func (c *Console) person(v *entity.View) *person {
	account, _ := user.Accounts.Get(v)
	if account.GetUserId() == "" || account.CreatedAt == 0 {
		return nil
	}
	profile, _ := user.Profiles.Get(v)
	return &person{
		ID: account.UserId, Name: strings.TrimSpace(profile.GetFirstName() + " " + profile.GetLastName()), Username: profile.GetUsername(),
		Online: c.Host.Online(v.Self()), Created: moment(account.CreatedAt), Used: moment(account.UsedAt), SuspendedFor: account.SuspendedFor,
	}
}

func (c *Console) users(operator string, req listRequest) (page[*person], error) {
	return list(c, operator, req, pb.Kind_USER, "listed users", c.person)
}

type userRequest struct {
	in
	User string `json:"user"` // an id, or else a username
}

func (c *Console) user(operator string, req userRequest) (*person, error) {
	t, p, err := c.find(operator, req)
	if err != nil {
		return nil, err
	}
	return p, t.recordLook("looked at a user", entity.User(t.number, p.ID))
}

func (c *Console) find(operator string, req userRequest) (t tenant, p *person, err error) {
	if t, err = c.tenant(operator, req.in); err != nil {
		return t, nil, err
	}
	if p, err = t.withDevices(req.User); p != nil || err != nil {
		return t, p, err
	}
	if found, unknown := t.call("", &pb.FindNameRequest{Username: strings.TrimPrefix(req.User, "@")}); unknown == nil {
		p, err = t.withDevices(found.(*pb.FindNameResponse).UserId)
	}
	if p == nil && err == nil {
		err = entity.Errorf(entity.NotFound, "nobody in %s has this id or username", t.name)
	}
	return t, p, err
}

func (t tenant) withDevices(id string) (p *person, err error) {
	err = t.browse(entity.User(t.number, id), func(v *entity.View) {
		if p = t.person(v); p == nil {
			return
		}
		p.Devices = []device{}
		for key, d := range user.Devices.Scan(v, nil) {
			p.Devices = append(p.Devices, device{key.Device, entity.DeviceName(d.Model, d.Os), d.App, moment(d.AddedAt), moment(d.ConnectedAt)})
		}
	})
	return p, err
}

type signOutRequest struct {
	userRequest
	Device string `json:"device"`
	All    bool   `json:"all"`
}

func (c *Console) signOut(operator string, req signOutRequest) (none, error) {
	reason, out := "signed out a device", &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_DeviceId{DeviceId: req.Device}}
	if req.All {
		reason, out.Which = "signed out all devices", &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}
	}
	return c.act(operator, req.userRequest, reason, func(id string) (string, proto.Message) { return id, out })
}

type suspendRequest struct {
	userRequest
	Reason string `json:"reason"` // which the person reads
}

func (c *Console) suspend(operator string, req suspendRequest) (none, error) {
	return c.act(operator, req.userRequest, "suspended a user", func(id string) (string, proto.Message) {
		return "", &pb.SuspendUserRequest{UserId: id, Reason: req.Reason}
	})
}

func (c *Console) reinstate(operator string, req userRequest) (none, error) {
	return c.act(operator, req, "reinstated a user", func(id string) (string, proto.Message) { return "", &pb.ReinstateUserRequest{UserId: id} })
}

// act calls a method as a server key would, as the user or as the tenant. It is recorded first, so a crash
// or a refusal can leave a record without an effect, but never the other way round.
func (c *Console) act(operator string, who userRequest, reason string, request func(id string) (as string, req proto.Message)) (none, error) {
	t, p, err := c.find(operator, who)
	if err == nil {
		err = c.Host.Inspect(t.inspection(reason, entity.User(t.number, p.ID)))
	}
	if err == nil {
		_, err = t.call(request(p.ID))
	}
	return none{}, err
}

func (t tenant) call(as string, req proto.Message) (proto.Message, error) {
	call, refused := t.Host.Registry.OwnCall(entity.KeyCaller(t.number, actsAs, as), req)
	if refused != nil {
		return nil, refused
	}
	return t.Host.Await(call)
}
