package servicemessages

import (
	"cmp"
	"math"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maxSectionChars lets an incident's four texts and their headings fit in one message.
const maxSectionChars = 950

var incidents = entity.TableBy[pb.PublicIncidentKey]()

type headings struct{ title, whatHappened, impact, measures, advice string }

// headingsIn returns the headings of an incident notice, or the zero value for an unsupported language.
func headingsIn(language string) headings {
	switch language {
	case "", "en":
		return headings{"Security incident", "What happened", "How it affects you", "What we have done", "What you can do"}
	case "ru":
		return headings{"Инцидент безопасности", "Что произошло", "Как это касается вас", "Что мы сделали", "Что можете сделать вы"}
	case "zh":
		return headings{"安全事件", "事件情况", "对你的影响", "我们已采取的措施", "你可以怎么做"}
	}
	return headings{}
}

func validateIncident(tx *entity.Tx, _ *pb.Case, d *pb.CaseDecision) error {
	n := d.Incident
	if headingsIn(n.GetLanguage()).title == "" {
		return entity.ErrFieldInvalid.With("incident.language", "must be en, ru or zh")
	}
	return cmp.Or(
		requireText("incident.what_happened", n.GetWhatHappened(), maxSectionChars),
		requireText("incident.impact", n.GetImpact(), maxSectionChars),
		requireText("incident.measures", n.GetMeasures(), maxSectionChars),
		requireText("incident.advice", n.GetAdvice(), maxSectionChars),
		validateAudience(tx, n.GetAudience()),
	)
}

func notify(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
	tx.Tell(entity.TenantRef(tx.Self().Tenant), &pb.PublishIncidentRequest{CaseId: c.Id, Notice: d.Incident})
	return nil
}

func publishIncident(tx *entity.Tx, req *pb.PublishIncidentRequest) (*pb.ServiceMessageAck, error) {
	n := proto.CloneOf(req.Notice)
	h := headingsIn(req.Notice.Language)
	public := &pb.PublicIncident{At: tx.Now().UnixMilli(), Language: cmp.Or(n.Language, "en"), Sections: []*pb.PublicIncident_Section{
		{Heading: h.whatHappened, Text: n.WhatHappened},
		{Heading: h.impact, Text: n.Impact},
		{Heading: h.measures, Text: n.Measures},
		{Heading: h.advice, Text: n.Advice},
	}}
	m := &pb.ServiceMessage{Category: pb.ServiceMessage_INCIDENT, Text: &pb.Text{}}
	appendSection(m.Text, h.title, "")
	for _, s := range public.Sections {
		appendSection(m.Text, s.Heading, s.Text)
	}
	start(tx, m, n.Audience)
	incidents.Put(tx, pb.PublicIncidentKey{Id: m.Id}, public)
	n.Audience.UserIds = nil // Erasure does not reach the tenant's log.
	tx.Emit(&pb.IncidentPublished{CaseId: req.CaseId, ServiceMessageId: m.Id, Notice: n})
	return &pb.ServiceMessageAck{}, nil
}

func listIncidents(v *entity.View, req *pb.ListIncidentsRequest) (*pb.ListIncidentsResponse, error) {
	last, limit, err := entity.ParsePage(v, req.Cursor, 0)
	if err != nil {
		return nil, err
	}
	rows := incidents.ScanBefore(v, pb.PublicIncidentKey{Id: cmp.Or(last, math.MaxUint64)})
	page, cursor := entity.TakePage(rows, limit, func(k pb.PublicIncidentKey) uint64 { return k.Id })
	return &pb.ListIncidentsResponse{Incidents: page, Cursor: cursor}, nil
}
