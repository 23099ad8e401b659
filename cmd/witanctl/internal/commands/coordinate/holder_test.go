package coordinate

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func TestLongerTTLIsAdvisedOnlyWhereItHelps(t *testing.T) {
	denied := fmt.Errorf("%w: %w", recipe.ErrLost, &client.Error{Status: http.StatusUnauthorized, Code: 110})
	for cause, helps := range map[error]bool{recipe.ErrLost: true, child.ErrExpired: true, denied: false} {
		message := lost(cause).Error()
		if strings.Contains(message, "--ttl") != helps || !strings.Contains(message, "may have taken over") {
			t.Errorf("%v: %s", cause, message)
		}
	}
}
