package servicemessages

import (
	"fmt"
	"time"

	"kith.example/actors/pb"
)

// unsentNotice returns the notice about a scheduled message that was not sent. at is its time, in Unix milliseconds. The notice
// names no chat, because it would outlive the chat's deletion and its members' erasure.
func unsentNotice(language string, at int64) *pb.Text {
	notice := noticeText{"A scheduled message wasn’t sent", "The message that you scheduled for %s (UTC) couldn’t be sent. " +
		"It’s kept with that chat’s scheduled messages until you delete it."}
	layout := "January 2, 2006, 15:04"
	switch language {
	case "ru":
		notice = noticeText{"Отложенное сообщение не отправлено", "Не удалось отправить сообщение, запланированное на %s (UTC). " +
			"Оно хранится в отложенных сообщениях этого чата, пока вы его не удалите."}
		layout = "02.01.2006, 15:04"
	case "zh":
		notice = noticeText{"定时消息未发送", "你定于 %s（UTC）发送的消息未能发送。在你删除之前，它会保留在该聊天的定时消息中。"}
		layout = "2006年1月2日 15:04"
	}
	text := &pb.Text{}
	appendSection(text, notice.title, fmt.Sprintf(notice.body, time.UnixMilli(at).UTC().Format(layout)))
	return text
}
