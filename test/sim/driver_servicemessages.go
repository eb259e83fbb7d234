package sim

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planServiceMessage plans a survey or an incident notice, for users who may have opted out of surveys or have
// an email address.
func (d *driver) planServiceMessage() {
	who := d.signInCaller(d.pick(userIDs...))
	mailed := d.signInCaller(d.pick(signInUsers...))
	d.planOwn(who, &pb.ConnectDeviceRequest{IssuedAt: d.w.core.Now().Unix()})
	d.planOwn(who, &pb.SetServiceSettingsRequest{SurveysOff: d.oneIn(2)})
	d.planOwn(entity.KeyCaller(who.Tenant, "shop", mailed.User), &pb.StoreCredentialRequest{Proved: &pb.VerifiedProof{
		Id: d.w.rng.Uint64(), Credential: &pb.Credential{Method: pb.Credential_MAIL, Name: "+mail of " + mailed.User}, EncryptedEmail: "encrypted",
	}})
	key := entity.KeyCaller(who.Tenant, "shop", "")
	audience := &pb.ServiceAudience{UserIds: []string{who.User}}
	if d.oneIn(2) {
		d.planOwn(key, &pb.PublishIncidentRequest{Notice: &pb.IncidentNotice{WhatHappened: "a leak", Audience: audience}})
	} else {
		d.planOwn(key, &pb.SendServiceMessageRequest{Category: pb.ServiceMessage_SURVEY, Audience: audience, Title: "Survey", Text: "Why?"})
	}
	d.pause()
	d.planOwn(key, &pb.GetServiceMessageRequest{Id: 1})
	d.planOwn(key, &pb.ListServiceMessagesRequest{})
	if d.oneIn(2) {
		d.planOwn(key, &pb.CancelServiceMessageRequest{Id: 1})
	}
}
