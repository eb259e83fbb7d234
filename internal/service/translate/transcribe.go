package translate

import (
	"context"
	"io"
	"time"

	"kith/actors/conversation"
	"kith/actors/pb"
	"kith/internal/legal/processors"
	"kith/internal/llm"
	"kith/internal/media"
	"kith/internal/service/files"
)

const (
	// maxVoice limits the length of a recording. overrun allows for recorders that stop slightly late.
	maxVoice, overrun = 5 * time.Minute, time.Second
	// maxVoiceBytes limits a recording's size, because several copies are held in memory. It allows 5
	// minutes at 256 kbit/s.
	maxVoiceBytes = 10 << 20
	// minSeconds is the minimum quota charge for a request that loads a recording, even if it then fails.
	minSeconds = 10
	// maxTranscriptBytes is four times the size of a transcript of 5 minutes of very fast speech.
	maxTranscriptBytes = 64 << 10
)

// recording is all the data that a transcriber receives.
type recording struct {
	Sound media.Speech `json:"sound"`
}

func (v *request) transcribe() (*pb.TranscribeResponse, error) {
	if v.transcriber == nil {
		return nil, errTranscriptionNotConfigured
	}
	original, err := v.read()
	switch {
	case err != nil:
		return nil, err
	case !conversation.IsFile(original.Voice):
		return nil, errNotTranscribable
	case time.Duration(original.DurationMs)*time.Millisecond > maxVoice+overrun:
		return nil, errTooLong
	}
	end, err := v.acquireSlot(&v.transcribing) // Acquire before loading the file, so that the slots also limit memory.
	if err != nil {
		return nil, err
	}
	defer end()
	if err := v.spend(minSeconds); err != nil {
		return nil, err
	}
	sound, err := v.loadRecording(original.Voice)
	if err != nil {
		return nil, err
	}
	own := v.cache.key(v.caller.Tenant, sound.Data, v.scope("", true))
	r, known := v.cache.get(own, v.Steady())
	if !known {
		seconds := int(min(sound.Length, maxVoice).Round(time.Second) / time.Second)
		err = v.withQuota(max(seconds-minSeconds, 0), func() (err error) {
			if err := v.recheck(original); err != nil {
				return refundableError{err}
			}
			r.text, err = v.callTranscriber(recording{sound})
			return err
		})
	}
	if err == nil {
		err = v.recheck(original)
	}
	if err == nil && v.forbids(r.text) {
		err = errForbidden
	}
	if err != nil {
		return nil, err
	}
	v.cache.put(own, r, v.Steady())
	return &pb.TranscribeResponse{Text: r.text}, nil
}

// loadRecording downloads a recording with the caller's permissions and strips its metadata.
func (v *request) loadRecording(ref string) (none media.Speech, err error) {
	f, err := v.Files.Find(v.caller, &pb.FilePlace{Ref: ref, ConversationId: v.place.ConversationId, Seq: v.place.Seq}, files.Original)
	if err != nil {
		return none, err
	}
	if f.Bytes > maxVoiceBytes {
		return none, errTooLong
	}
	body, err := f.Open(0, f.Bytes, func() error { return nil })
	if err != nil {
		return none, err
	}
	defer body.Close()
	file := make([]byte, f.Bytes)
	if _, err := io.ReadFull(body, file); err != nil {
		return none, err
	}
	sound, err := media.SpeechOf(file)
	switch {
	case err != nil:
		return none, errUnsupportedVoiceFormat.With(err)
	case sound.Length > maxVoice+overrun:
		return none, errTooLong
	}
	return sound, nil
}

func (v *request) callTranscriber(r recording) (text string, err error) {
	if err := processors.Transcriber.Admit(r); err != nil {
		return "", err
	}
	err = v.callProvider(&v.transcribing, func(ctx context.Context) (err error) {
		text, err = v.transcriber.Transcribe(ctx, llm.Audio{Data: r.Sound.Data, Name: "voice." + r.Sound.Extension, Type: r.Sound.Mime})
		return err
	})
	return stripControls(text), err
}
