package console

import (
	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
	"kith.example/internal/monitor"
	"kith.example/internal/service/webhooks"
)

// The calls to other nodes. See control.proto.
var (
	problemsMethod      = transport.NewMethod(clusterpb.ControlClient.GetProblems, transport.EmptyCodec, problemsCodec)
	webhookStatusMethod = transport.NewMethod(clusterpb.ControlClient.GetWebhookStatus, transport.TenantCodec, webhookStatusCodec)
	resumeWebhookMethod = transport.NewMethod(clusterpb.ControlClient.ResumeWebhook, transport.TenantCodec, transport.EmptyCodec)
	resendWebhookMethod = transport.NewMethod(clusterpb.ControlClient.ResendWebhook, transport.JournalEntryCodec, transport.EmptyCodec)
)

var problemsCodec = transport.Codec[setProblems, *clusterpb.Problems]{
	Encode: func(v setProblems) *clusterpb.Problems {
		return &clusterpb.Problems{Notices: clusterpb.Map(v.Notices, noticeToProto), DeadLetters: int64(v.DeadLetters)}
	},
	Decode: func(m *clusterpb.Problems) setProblems {
		return setProblems{Notices: clusterpb.Map(m.GetNotices(), noticeFromProto), DeadLetters: int(m.GetDeadLetters())}
	},
}

func noticeToProto(v monitor.Notice) *clusterpb.Problems_Notice {
	return &clusterpb.Problems_Notice{
		What:   clusterpb.Text(v.What),
		Why:    clusterpb.Text(v.Why),
		Page:   v.Page,
		Tenant: v.Tenant,
		Since:  clusterpb.TimeToProto(v.Since),
	}
}

func noticeFromProto(m *clusterpb.Problems_Notice) monitor.Notice {
	return monitor.Notice{
		What:   m.GetWhat(),
		Why:    m.GetWhy(),
		Page:   m.GetPage(),
		Tenant: m.GetTenant(),
		Since:  clusterpb.TimeFromProto(m.GetSince()),
	}
}

var webhookStatusCodec = transport.Codec[webhooks.Status, *clusterpb.WebhookStatus]{
	Encode: func(v webhooks.Status) *clusterpb.WebhookStatus {
		return &clusterpb.WebhookStatus{
			Host:     clusterpb.Text(v.Host),
			Failures: int64(v.Failures),
			Error:    clusterpb.Text(v.Error),
			Attempts: clusterpb.Map(v.Attempts, webhooks.AttemptToProto),
		}
	},
	Decode: func(m *clusterpb.WebhookStatus) webhooks.Status {
		return webhooks.Status{
			Host:     m.GetHost(),
			Failures: int(m.GetFailures()),
			Error:    m.GetError(),
			Attempts: clusterpb.Map(m.GetAttempts(), webhooks.AttemptFromProto),
		}
	},
}
