package admin

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
)

// backupType is the media type of a backup: `zstd -d` can unpack it.
const backupType = "application/zstd"

// BackupPath is the route of backups.
const BackupPath = "/v2/backup"

// Backups returns the handler of BackupPath alone, for a member that has not started.
func Backups(b Backend, c Config) http.HandlerFunc {
	return (&Server{backend: b, config: c}).handleBackup
}

// AwaitQuorum is the step of BackupPath before its caller is checked. A member that is cut off passes only a request
// with stale=true. Others fail, so that a job does not replace good backups by outdated ones, and a gateway asks another member.
func AwaitQuorum(guard *access.Guard, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		value, given := httpserver.Parameter(r.URL.RawQuery, "stale")
		stale, err := strconv.ParseBool(value)
		if given && err != nil {
			reply.Reject(w, r, apierror.New(apierror.Invalid, `invalid value for "stale": write true or false`))
			return
		}
		if _, given := httpserver.Parameter(r.URL.RawQuery, "atTime"); given {
			reply.Reject(w, r, apierror.New(apierror.Invalid, `"atTime" does not work here; witan replay makes a backup of a past moment`))
			return
		}
		switch ctx, err := guard.BackupContext(r.Context()); {
		case err != nil:
			guard.Fail(w, r, err)
		case access.UsesOwnCopy(ctx) && !stale:
			reply.RejectWithMessage(w, r, apierror.New(apierror.Unavailable,
				"this member has no quorum; with "+apierror.PhraseOwnCopy+" it gives its own copy, which may lack acknowledged writes").Retry(time.Second))
		default:
			next.ServeHTTP(w, r.WithContext(ctx))
		}
	})
}

// openBackup pins a backup. If that is the copy of a member without a quorum, it tells the log and the client.
func (s *Server) openBackup(h http.Header, r *http.Request) (*store.Backup, error) {
	if !access.UsesOwnCopy(r.Context()) {
		return s.backend.OpenBackup(r.Context())
	}
	b, err := s.backend.OpenLocalBackup()
	if err == nil {
		s.config.Logger.Warn().Uint64("index", b.Info().Index).Int64("revision", b.Info().Revision).Str("client", r.RemoteAddr).
			Msg("this member has no quorum, and serves a backup of its own copy")
		h.Set(backup.NoQuorumHeader, "true")
	}
	return b, err
}

// handleBackup streams a backup of the whole cluster. An error after the first byte aborts the
// connection, so that the client does not take the backup for complete.
func (s *Server) handleBackup(w http.ResponseWriter, r *http.Request) {
	slot, rejected := s.config.Backups.Open(func(t time.Time) {
		_ = http.NewResponseController(w).SetWriteDeadline(t) // unsupported without a connection
	})
	if rejected != nil {
		reply.RejectWithMessage(w, r, rejected)
		return
	}
	defer slot.Close()
	h := w.Header()
	h[reply.HeaderClusterID] = s.config.ClusterID
	b, err := s.openBackup(h, r)
	if err != nil {
		s.config.Failures.V2(r, err).Write(w)
		return
	}
	defer b.Close()
	info := b.Info()
	h.Set(reply.HeaderIndex, strconv.FormatUint(info.Index, 10))
	h.Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", info.FileName()))
	h.Set(reply.HeaderContentType, backupType)
	if r.Method == http.MethodHead {
		return
	}
	begun := time.Now()
	out := &backupWriter{w: w, slot: slot}
	if err := b.WriteTo(out, r.Context().Done()); err != nil {
		if out.written == 0 {
			h.Del("Content-Disposition")
			s.config.Failures.V2(r, err).Write(w)
			return
		}
		if !errors.Is(err, store.ErrStopped) { // a disconnect is not worth a log line
			s.config.Logger.Warn().Err(err).Uint64("index", info.Index).Msg("a backup was aborted")
		}
		panic(http.ErrAbortHandler)
	}
	s.config.Logger.Info().Uint64("index", info.Index).Int64("revision", info.Revision).Int64("bytes", out.written).
		Dur("took", time.Since(begun)).Msg("a backup was served")
}

// backupWriter counts the bytes of a backup and writes them in chunks. The slot's time
// limit applies to each chunk.
type backupWriter struct {
	w       io.Writer
	slot    *admission.BackupSlot
	written int64
}

func (b *backupWriter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		var n int
		err := b.slot.Send(func() (err error) {
			n, err = b.w.Write(rest[:min(len(rest), reply.Chunk)])
			return err
		})
		b.written += int64(n)
		if err != nil {
			return len(p) - len(rest) + n, err
		}
		rest = rest[n:]
	}
	return len(p), nil
}
