//go:build e2e

package recipe

import (
	"testing"

	"github.com/witan-kv/witan/openapi/client/witantest"
)

func TestE2ERecipesOnEtcd(t *testing.T) { testRecipes(t, witantest.StartEtcd(t).URL) }
