package botupdates

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

func setWebhook(tx *entity.Tx, req *pb.SetBotWebhookRequest) (*pb.SetBotWebhookResponse, error) {
	if _, err := user.RequireBot(tx); err != nil {
		return nil, err
	}
	q := queues.Edit(tx)
	setAllowed(q, req.Allowed)
	if req.DropPending {
		updates.DeleteAll(tx, nil)
		q.Pending = 0
		q.RemovedThrough = q.LastId
	}
	// Many bots set the same webhook whenever they start, which must not interrupt deliveries.
	if old, _ := webhooks.Get(tx); req.DropPending || !sameSettings(old, req.Webhook) {
		replaceWebhook(tx, req.Webhook)
		setTimer(tx, q)
		signalPending(tx, q)
	}
	queues.Put(tx, q)
	return &pb.SetBotWebhookResponse{}, nil
}

func sameSettings(a, b *pb.BotWebhook) bool {
	return a.GetUrl() == b.GetUrl() && a.GetSecretToken() == b.GetSecretToken() && a.GetMaxConnections() == b.GetMaxConnections()
}

// replaceWebhook stores a webhook, or deletes the current one if webhook is nil.
func replaceWebhook(tx *entity.Tx, webhook *pb.BotWebhook) {
	if webhook == nil {
		webhooks.Delete(tx)
	} else {
		webhooks.Put(tx, webhook)
	}
	tx.SignalAnonymous(nil, &pb.BotWebhookChanged{})
}

func recordFailure(tx *entity.Tx, req *pb.RecordBotWebhookFailureRequest) (*pb.RecordBotWebhookFailureResponse, error) {
	if webhooks.Has(tx) {
		webhook := webhooks.Edit(tx)
		webhook.LastErrorAt = tx.Now().UnixMilli()
		webhook.LastError = req.Reason
		webhooks.Put(tx, webhook)
	}
	return &pb.RecordBotWebhookFailureResponse{}, nil
}

// beforeSetToken deletes the webhook, because someone who stole the old token may have set it.
func beforeSetToken(tx *entity.Tx, _ *pb.SetBotTokenRequest) error {
	if webhooks.Has(tx) {
		replaceWebhook(tx, nil)
	}
	return nil
}
