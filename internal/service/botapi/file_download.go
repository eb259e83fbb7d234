package botapi

import (
	"cmp"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"strings"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/files"
	"kith.example/internal/workgroup"
)

const (
	// maxDownloadBytes limits the files that a bot can download or send by URL, as in Telegram.
	maxDownloadBytes = 20 << 20
	// maxScanWait is how long a request waits for the virus scanner. Bots ask for a file as soon as they
	// receive its message, and do not retry.
	maxScanWait      = 5 * time.Second
	scanPollInterval = 250 * time.Millisecond
)

var (
	errFileUnavailable = badRequest("wrong file_id or the file is temporarily unavailable")
	errFileTooBig      = badRequest("file is too big")
	errFileNotFound    = &apiError{code: http.StatusNotFound, description: "Not Found"}
)

type getFileParams struct {
	FileID string `json:"file_id"`
}

func getFile(r *request, p *getFileParams) (*File, error) {
	if p.FileID == "" {
		return nil, badRequest("file_id not specified")
	}
	id, f, err := r.findDownload(p.FileID)
	if err != nil {
		return nil, err
	}
	info := r.fileInfo(id, uint64(f.Bytes))
	return &File{FileInfo: info, FilePath: "files/" + info.FileID + extensionOf(f)}, nil
}

// serveFile serves the file_path that getFile returned.
func (s *Service) serveFile(x *httpapi.Exchange) *httpapi.Problem {
	r, err := s.authenticate(x)
	if err != nil {
		return problemOf(err)
	}
	filePath, _ := url.PathUnescape(x.PathValue("path")) // On an error it is empty, which names no file.
	id, _, _ := strings.Cut(path.Base(filePath), ".")
	_, f, err := r.findDownload(id)
	switch {
	case err == nil:
		return f.Send(x)
	case translateError(err).code == http.StatusBadRequest:
		return problemOf(errFileNotFound)
	}
	return problemOf(err)
}

func (r *request) findDownload(text string) (fileID, *files.File, error) {
	id, err := r.parseFileID(text)
	if err != nil {
		return id, nil, err
	}
	f, err := r.findFile(id)
	if err == nil && f.Bytes > maxDownloadBytes {
		return id, nil, errFileTooBig
	}
	return id, f, err
}

// findFile returns a file, or errFileUnavailable if the bot may no longer see it.
func (r *request) findFile(id fileID) (*files.File, error) {
	place := &pb.FilePlace{Ref: id.ref, ConversationId: id.conversation, Seq: id.seq}
	if id.user != 0 {
		owner, err := r.resolveUser(int64(id.user))
		if err != nil {
			return nil, err
		}
		place.UserId = owner.UserId
	}
	f, err := r.Files.Find(r.bot.caller, place, id.size)
	for left := maxScanWait; hasReason(err, "file_scan_pending") && left > 0 && workgroup.Sleep(r.ctx, scanPollInterval); left -= scanPollInterval {
		f, err = r.Files.Find(r.bot.caller, place, id.size)
	}
	if isPermanent(err) { // The bot's own files and the stickers of packs need no message.
		f, err = r.Files.Find(r.bot.caller, &pb.FilePlace{Ref: id.ref}, id.size)
	}
	if isPermanent(err) {
		return nil, errFileUnavailable
	}
	return f, err
}

// isPermanent reports whether err is a native error that an immediate retry would repeat.
func isPermanent(err error) bool { return err != nil && !entity.Public(err).Code.Temporary() }

var (
	// safeExtension matches the extensions that need no escaping in a URL.
	safeExtension = regexp.MustCompile(`\.[A-Za-z0-9]{1,10}$`)
	// extensionsByType lists the detected media types whose extension differs from their subtype.
	extensionsByType = map[string]string{"image/jpeg": "jpg", "audio/mpeg": "mp3", "audio/mp4": "m4a", "video/quicktime": "mov"}
)

// extensionOf returns an extension such as ".jpg", or "". Bots use it to tell a file's format.
func extensionOf(f *files.File) string {
	if f.Kind == pb.FileMetadata_DOCUMENT {
		return safeExtension.FindString(f.Name)
	}
	return "." + cmp.Or(extensionsByType[f.Mime], path.Base(f.Mime))
}

type getUserProfilePhotosParams struct {
	UserID int64 `json:"user_id"`
	Offset int   `json:"offset"`
}

// getUserProfilePhotos returns the user's current photo, if their privacy rules show it to the bot.
func getUserProfilePhotos(r *request, p *getUserProfilePhotosParams) (*UserProfilePhotos, error) {
	owner, err := r.resolveUser(p.UserID)
	if err != nil {
		return nil, err
	}
	cards, err := call[*pb.GetPeopleResponse](r, &pb.GetPeopleRequest{UserIds: []string{owner.UserId}})
	if err != nil {
		return nil, err
	}
	out := &UserProfilePhotos{Photos: [][]PhotoSize{}}
	if len(cards.People) == 0 || !conversation.IsFile(cards.People[0].Avatar) {
		return out, nil
	}
	ref := cards.People[0].Avatar
	found, err := call[*pb.LocateFileResponse](r, &pb.LocateFileRequest{File: &pb.FilePlace{Ref: ref, UserId: owner.UserId}})
	switch {
	case isPermanent(err):
		return out, nil
	case err != nil:
		return nil, err
	}
	out.TotalCount = 1
	if p.Offset <= 0 {
		photo := &pb.Image{Media: &pb.Media{Ref: ref, Bytes: found.Metadata.Bytes}, Width: found.Metadata.Width, Height: found.Metadata.Height}
		out.Photos = append(out.Photos, r.photoSizes(fileID{user: owner.Number}, photo))
	}
	return out, nil
}
