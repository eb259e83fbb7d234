package servicemessages

import (
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// announceRestore starts a message to all users. Each replica set requests it, and can repeat its request after a crash.
func announceRestore(tx *entity.Tx, req *pb.AnnounceRestoreRequest) (*pb.ServiceMessageAck, error) {
	count := counters.Edit(tx)
	if count.AnnouncedIncarnation == tx.Incarnation() {
		return &pb.ServiceMessageAck{}, nil
	}
	count.AnnouncedIncarnation = tx.Incarnation()
	counters.Put(tx, count)
	m := &pb.ServiceMessage{Category: pb.ServiceMessage_SECURITY, Text: restoreNotice("", req.RestoredTo), RestoredTo: req.RestoredTo}
	start(tx, m, &pb.ServiceAudience{Everyone: true})
	return &pb.ServiceMessageAck{}, nil
}

// restoreNotice tells a user that all changes after at, in Unix milliseconds, were undone.
func restoreNotice(language string, at int64) *pb.Text {
	notice := noticeText{"The server was restored from a backup", "Everything that happened after %s (UTC) was undone, including messages, " +
		"password changes, sign-outs, blocks, bans and deletions. Check your password, your devices, your blocked users and the members of " +
		"your groups. If you deleted something after that time, delete it again."}
	switch language {
	case "ru":
		notice = noticeText{"Сервер восстановлен из резервной копии", "Всё, что произошло после %s (UTC), отменено, в том числе сообщения, " +
			"смена пароля, завершение сеансов, блокировки, баны и удаления. Проверьте пароль, устройства, список заблокированных и участников " +
			"своих групп. Если после этого времени вы что-то удаляли, удалите это снова."}
	case "zh":
		notice = noticeText{"服务器已从备份恢复", "%s（UTC）之后的所有操作均已撤销，包括消息、密码修改、退出登录、屏蔽、封禁和删除。" +
			"请检查你的密码、设备、已屏蔽的用户和群组成员。如果你在此之后删除过内容，请重新删除。"}
	}
	_, dateLayout := noticeTextsIn(language)
	text := &pb.Text{}
	appendSection(text, notice.title, fmt.Sprintf(notice.body, time.UnixMilli(at).UTC().Format(dateLayout+" 15:04")))
	return text
}
