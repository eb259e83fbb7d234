package servicemessages

import (
	"fmt"

	"kith.example/actors/money"
	"kith.example/actors/pb"
)

// refundTexts are the texts of a refund notice in one language.
type refundTexts struct {
	ad, subscription, purchase noticeText
	amounts                    string // has verbs for the amounts that were charged, spent and returned
}

func refundTextsIn(language string) refundTexts {
	switch language {
	case "ru":
		return refundTexts{
			ad:           noticeText{"Возврат за рекламу", "Показ вашей рекламы завершён, и остаток бюджета возвращён на карту."},
			subscription: noticeText{"Подписка отменена", "Мы больше не можем предоставлять вашу подписку. Новых списаний не будет, а за неиспользованное время деньги возвращаются на карту."},
			purchase:     noticeText{"Возврат за покупку", "Продавец не получил ваш заказ, поэтому платёж возвращён на карту."},
			amounts:      "Списано: %s\nПотрачено: %s\nВозвращено: %s",
		}
	case "zh":
		return refundTexts{
			ad:           noticeText{"广告退款", "你的广告已结束，剩余预算已退回你的银行卡。"},
			subscription: noticeText{"订阅已取消", "我们无法继续提供你的订阅。今后不会再扣款，未使用时间的费用会退回你的银行卡。"},
			purchase:     noticeText{"购物退款", "卖家未收到你的订单，款项已退回你的银行卡。"},
			amounts:      "已扣款：%s\n已使用：%s\n已退还：%s",
		}
	}
	return refundTexts{
		ad:           noticeText{"Ad refund", "Your ad has ended, so the rest of its budget was returned to your card."},
		subscription: noticeText{"Subscription canceled", "We can no longer provide your subscription. You won’t be charged again, and any unused time is refunded to your card."},
		purchase:     noticeText{"Purchase refunded", "The seller didn’t receive your order, so your payment was returned to your card."},
		amounts:      "Charged: %s\nSpent: %s\nReturned: %s",
	}
}

func refundNotice(language string, req *pb.AccountNoticeRequest) *pb.Text {
	texts := refundTextsIn(language)
	notice := texts.purchase
	switch req.Kind {
	case pb.AccountNoticeRequest_AD_REFUND:
		notice = texts.ad
	case pb.AccountNoticeRequest_SUBSCRIPTION_REFUND:
		notice = texts.subscription
	}
	format := func(amount int64) string { return money.Format(amount, req.Currency) }
	text := &pb.Text{}
	appendSection(text, notice.title, notice.body+"\n\n"+fmt.Sprintf(texts.amounts, format(req.Charged), format(req.Charged-req.Returned), format(req.Returned)))
	return text
}
