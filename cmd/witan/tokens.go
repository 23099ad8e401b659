package main

import (
	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/internal/util/settinglog"
)

// openTokens reads the flags for the tokens of the v3 API. Wrong ones keep a new member from starting.
// Earlier releases have ignored them, so for a member with data the error is left to checkTokens.
func (m *member) openTokens() (httpapi.Tokens, error) {
	tokens, err := httpapi.ParseTokens(m.cfg.AuthToken, m.cfg.AuthTokenTTL)
	if len(tokens.Ignored) > 0 {
		settinglog.Of(m.log).Warn().Strs("options", tokens.Ignored).Msg("options of --auth-token have no effect")
	}
	if hasData, _ := cluster.HasData(m.cfg.DataDir); hasData { // opening the member reports a directory that cannot be read
		m.tokensError, err = err, nil
	}
	return tokens, err
}

// checkTokens returns the error of wrong flags for tokens, if clients of the open member need tokens.
func (m *member) checkTokens() error {
	if users, _ := m.node.LocalFlatAuth(); m.tokensError == nil || users.Enabled {
		return m.tokensError
	}
	settinglog.Of(m.log).Warn().Err(m.tokensError).Msg("this member cannot issue tokens for the v3 API")
	return nil
}
