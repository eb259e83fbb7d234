package servicemessages

import (
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// A noticeText is the text of an account notice. The body has one verb, for the date.
type noticeText struct{ title, body string }

// noticeTextsIn returns the text of each kind of notice, and the layout of its date.
func noticeTextsIn(language string) (texts map[pb.AccountNoticeRequest_Kind]noticeText, dateLayout string) {
	const inactivity, disclosure = pb.AccountNoticeRequest_INACTIVITY, pb.AccountNoticeRequest_DISCLOSURE
	switch language {
	case "ru":
		return map[pb.AccountNoticeRequest_Kind]noticeText{
			inactivity: {"Ваш аккаунт скоро будет удалён", "Вы давно не пользовались аккаунтом. Он будет удалён вместе с сообщениями и файлами %s (UTC). " +
				"Чтобы сохранить его, просто откройте приложение до этой даты."},
			disclosure: {"Ваши данные раскрыты по законному требованию", "%s (UTC) мы одобрили передачу данных вашего аккаунта по законному требованию. " +
				"Если у вас есть вопросы, напишите в поддержку."},
		}, "02.01.2006"
	case "zh":
		return map[pb.AccountNoticeRequest_Kind]noticeText{
			inactivity: {"你的账号即将被注销", "你已长期未使用此账号。账号及其消息和文件将于 %s（UTC）删除。如需保留，只需在此之前打开应用。"},
			disclosure: {"你的数据已依法披露", "我们于 %s（UTC）批准依法律命令披露你的账号数据。如有疑问，请联系客服。"},
		}, "2006年1月2日"
	}
	return map[pb.AccountNoticeRequest_Kind]noticeText{
		inactivity: {"Your account will be deleted soon", "You haven’t used your account for a long time. It will be deleted with its messages and files " +
			"on %s (UTC). To keep it, just open the app before then."},
		disclosure: {"Your data was disclosed under a legal order", "On %s (UTC), we approved the disclosure of data from your account to comply with " +
			"a legal order. If you have questions, contact support."},
	}, "January 2, 2006"
}

func accessResetNotice(language string) *pb.Text {
	notice := noticeText{"The server admin reset access to your account", "Your devices were signed out, and your sign-in methods were " +
		"removed, including two-step verification. Add them again in Settings > Security. To sign in with a password, you need a username. " +
		"If you didn’t ask for this, contact the server admin."}
	switch language {
	case "ru":
		notice = noticeText{"Администратор сервера сбросил доступ к вашему аккаунту", "Сеансы на ваших устройствах завершены, а способы входа " +
			"удалены, включая двухэтапную аутентификацию. Добавьте их снова в настройках безопасности. Для входа по паролю нужно имя пользователя. " +
			"Если вы об этом не просили, свяжитесь с администратором сервера."}
	case "zh":
		notice = noticeText{"服务器管理员已重置你的账号访问权限", "你的设备已全部退出登录，登录方式（包括两步验证）已被移除。请在安全设置中重新添加。" +
			"使用密码登录需要用户名。如果这不是你要求的，请联系服务器管理员。"}
	}
	text := &pb.Text{}
	appendSection(text, notice.title, notice.body)
	return text
}

func onAccountIdle(tx *entity.Tx, e *pb.AccountIdle) error {
	user.ScheduleNotice(tx, &pb.AccountNoticeRequest{Kind: pb.AccountNoticeRequest_INACTIVITY, At: e.ErasedAt})
	return nil
}

// sendAccountNotice delivers a notice like a security message: in the service chat, by push and by email.
func sendAccountNotice(tx *entity.Tx, req *pb.AccountNoticeRequest) (*pb.ServiceMessageAck, error) {
	account, _ := user.Accounts.Get(tx)
	settings, _ := user.PushSettings.Get(tx)
	texts, dateLayout := noticeTextsIn(settings.GetLanguage())
	switch {
	case account.GetCreatedAt() == 0 || account.ErasedAt != 0:
	case req.Kind == pb.AccountNoticeRequest_UNSENT:
		tx.Tell(chatOf(tx, account.UserId), &pb.DeliverServiceMessageRequest{UserId: account.UserId, Text: unsentNotice(settings.GetLanguage(), req.At)})
	case req.Kind == pb.AccountNoticeRequest_RESTORE:
		text := restoreNotice(settings.GetLanguage(), req.At)
		tx.Tell(chatOf(tx, account.UserId), &pb.DeliverServiceMessageRequest{UserId: account.UserId, Text: text, Security: true, Kind: req.Kind})
	case req.Kind == pb.AccountNoticeRequest_ACCESS_RESET:
		text := accessResetNotice(settings.GetLanguage())
		tx.Tell(chatOf(tx, account.UserId), &pb.DeliverServiceMessageRequest{UserId: account.UserId, Text: text, Security: true, Kind: req.Kind})
	case req.Kind >= pb.AccountNoticeRequest_AD_REFUND:
		tx.Tell(chatOf(tx, account.UserId), &pb.DeliverServiceMessageRequest{UserId: account.UserId, Text: refundNotice(settings.GetLanguage(), req)})
	case texts[req.Kind].title == "":
	case tx.Now().UnixMilli() < req.SendAt: // Timers can fire early.
		user.ScheduleNotice(tx, req)
	default:
		text := &pb.Text{}
		date := time.UnixMilli(req.At).UTC().Format(dateLayout)
		appendSection(text, texts[req.Kind].title, fmt.Sprintf(texts[req.Kind].body, date))
		tx.Tell(chatOf(tx, account.UserId), &pb.DeliverServiceMessageRequest{UserId: account.UserId, Text: text, Security: true, Kind: req.Kind})
	}
	return &pb.ServiceMessageAck{}, nil
}
