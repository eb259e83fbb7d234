package payments

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// refundTimeout is how long an order waits for the result of its refund. The reconciler continues after that.
const refundTimeout = 30 * 24 * time.Hour

// refund ends an order of which the bot will never learn, and returns whatever the buyer was charged.
func refund(tx *entity.Tx, o *pb.StoredOrder, reason pb.Order_Failure) {
	o.Order.Failure = reason
	o.Details.OrderInfo = nil
	enter(tx, o, pb.Order_REFUNDING)
}

// predatesRestore reports whether o, which has details, comes from a backup. Its bot may then have received the
// payment and delivered the goods after that backup was made.
func predatesRestore(tx *entity.Tx, o *pb.StoredOrder) bool {
	return o.Details.Incarnation != 0 && o.Details.Incarnation != tx.Incarnation()
}

// expireUnconfirmed refunds a paid order that its bot has not confirmed. After a restore, it first gives the bot
// another day.
func expireUnconfirmed(tx *entity.Tx, o *pb.StoredOrder) {
	if !predatesRestore(tx, o) {
		refund(tx, o, pb.Order_NOT_DELIVERED)
		return
	}
	o.Details.Incarnation = tx.Incarnation()
	o.ChangedAt = tx.Now().UnixMilli()
	querySeller(tx, o, pb.BotUpdate_SUCCESSFUL_PAYMENT)
	putOrder(tx, o)
	scheduleCheck(tx, o)
}
