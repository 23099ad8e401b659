package v3json

import (
	"bytes"
	"io"
	"net/http"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/store/v3kv"
)

// eventText is at least the JSON of an event with a previous value, apart from the base64 of its keys and values.
const eventText = 384

// sendLarge sends the response for a large revision. Some clients parse each chunk of HTTP as a message, so the
// line is built whole if the budget has room for it. Otherwise it is sent while it is read.
func (st *stream) sendLarge(r *v3kv.Response) error {
	memory := st.server.config.Memory
	share := memory.Share()
	defer share.Close()
	if size := r.EventBytes/3*4 + (r.Events+1)*eventText; takeSpare(memory, &share, size) {
		line := bytes.NewBuffer(make([]byte, 0, size))
		if err := writeLarge(line, r); err != nil {
			return err
		}
		return st.send(http.StatusOK, append(line.Bytes(), '\n'), false)
	}
	st.sendMu.Lock()
	defer st.sendMu.Unlock()
	if st.ended {
		return errStreamEnded
	}
	err := st.transport.sendInParts(func(w io.Writer) error { return writeLarge(w, r) })
	st.ended = err != nil // no error message can follow half a line
	return err
}

// writeLarge writes the text that SendMsg would for the whole response, without the newline.
func writeLarge(w io.Writer, r *v3kv.Response) error {
	b := v3http.NewBufferTo(w)
	defer b.Release()
	b.Text(`{"result":`)
	encode(b, r.Rest.ProtoReflect())
	b.B = b.B[:len(b.B)-1] // reopens the object; the events are its last field
	separator := `,"events":[`
	send := func() error {
		if b.Send() != nil {
			return errStreamEnded
		}
		return nil
	}
	err := r.EachPart(func(part []*mvccpb.Event) error {
		for _, e := range part {
			b.Text(separator)
			encode(b, e.ProtoReflect())
			separator = ","
		}
		return send()
	})
	if err != nil {
		return err
	}
	b.Text("]}}")
	return send()
}
