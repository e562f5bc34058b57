package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/sync/singleflight"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// rootUser is the name of the user, and of the role, that may do anything.
const rootUser = "root"

// loginTimeout limits a login. It may outlast the call that started it, because hashing a password is slow.
const loginTimeout = 2 * time.Second

// tokens has the token of each user at each member. A member forgets its simple tokens when it restarts.
type tokens struct {
	known  sync.Map // "address user" -> token
	logins singleflight.Group
}

type userKey struct{}

// as makes calls as another user than that of the target's [target.Access]. All users have the same password.
func as(ctx context.Context, user string) context.Context {
	return context.WithValue(ctx, userKey{}, user)
}

// says reports whether an error has one of the given messages of etcd.
func says(err error, known ...error) bool {
	return err != nil && slices.ContainsFunc(known, func(k error) bool { return strings.Contains(err.Error(), k.Error()) })
}

// authenticated returns the options that send a token with each call to a member. If the member rejects the token, the
// call fails and the next one logs in again. No call is repeated.
func (t *Target) authenticated(addr string) []grpc.DialOption {
	send := func(ctx context.Context, call func(context.Context) error) error {
		user, _ := ctx.Value(userKey{}).(string)
		user = cmp.Or(user, t.access.User)
		key := addr + " " + user
		token, err := t.token(ctx, key, addr, user)
		if err != nil {
			return fmt.Errorf("log in as %s: %w: %w", user, err, target.ErrNotApplied) // the call was not sent
		}
		if token != "" {
			ctx = metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, token)
		}
		if err = call(ctx); says(err, rpctypes.ErrInvalidAuthToken, rpctypes.ErrAuthOldRevision) {
			t.tokens.known.CompareAndDelete(key, token)
		}
		return err
	}
	return []grpc.DialOption{
		grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, request, reply any, c *grpc.ClientConn,
			invoke grpc.UnaryInvoker, options ...grpc.CallOption,
		) error {
			if _, login := request.(*etcdserverpb.AuthenticateRequest); login {
				return invoke(ctx, method, request, reply, c, options...)
			}
			return send(ctx, func(ctx context.Context) error { return invoke(ctx, method, request, reply, c, options...) })
		}),
		grpc.WithChainStreamInterceptor(func(ctx context.Context, d *grpc.StreamDesc, c *grpc.ClientConn, method string,
			open grpc.Streamer, options ...grpc.CallOption,
		) (stream grpc.ClientStream, err error) {
			err = send(ctx, func(ctx context.Context) error {
				stream, err = open(ctx, d, c, method, options...)
				return err
			})
			return stream, err
		}),
	}
}

// errEarlierLogin replaces the refusal of a login that began before the call: the user may exist by now.
var errEarlierLogin = errors.New("an earlier login was refused")

// token returns a user's token for a member, or "" while authentication is off. Concurrent calls share one login.
func (t *Target) token(ctx context.Context, key, addr, user string) (string, error) {
	if token, ok := t.tokens.known.Load(key); ok {
		return token.(string), nil
	}
	own := false
	login := t.tokens.logins.DoChan(key, func() (any, error) {
		own = true
		conn, err := t.connTo(addr)
		if err != nil {
			return "", err
		}
		ctx, cancel := context.WithTimeout(context.Background(), loginTimeout)
		defer cancel()
		request := &etcdserverpb.AuthenticateRequest{Name: user, Password: t.access.Secret}
		r, err := etcdserverpb.NewAuthClient(conn).Authenticate(ctx, request)
		if says(err, rpctypes.ErrAuthNotEnabled) {
			return "", nil
		}
		if err == nil {
			t.tokens.known.Store(key, r.Token)
		}
		return r.GetToken(), err
	})
	select {
	case <-ctx.Done():
		return "", ctx.Err()
	case r := <-login:
		if !own && says(r.Err, rpctypes.ErrAuthFailed) {
			return "", errEarlierLogin
		}
		return r.Val.(string), r.Err
	}
}

// SetUp implements [target.Initializer]. With --auth, it creates the user root and turns authentication on.
func (t *Target) SetUp(ctx context.Context, members []node.Node) error {
	if t.credentials.Secret == "" {
		return nil
	}
	conn, err := t.conn(members[0])
	if err != nil {
		return err
	}
	c := etcdserverpb.NewAuthClient(conn)
	err = wait.Retry(ctx, 100*time.Millisecond, func(ctx context.Context) (err error) {
		if err = addUser(ctx, c, rootUser, t.access.Secret); err == nil {
			_, err = c.UserGrantRole(ctx, &etcdserverpb.AuthUserGrantRoleRequest{User: rootUser, Role: rootUser})
		}
		if err == nil {
			_, err = c.AuthEnable(ctx, &etcdserverpb.AuthEnableRequest{})
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("turn on authentication: %w", err)
	}
	return nil
}

// addUser creates a user and a role of the same name, unless they exist.
func addUser(ctx context.Context, c etcdserverpb.AuthClient, name, password string) error {
	_, err := c.RoleAdd(ctx, &etcdserverpb.AuthRoleAddRequest{Name: name})
	if err == nil || says(err, rpctypes.ErrRoleAlreadyExist) {
		_, err = c.UserAdd(ctx, &etcdserverpb.AuthUserAddRequest{Name: name, Password: password})
	}
	if says(err, rpctypes.ErrUserAlreadyExist) {
		return nil
	}
	return err
}

func userName(user int) string { return "sunder-user-" + strconv.Itoa(user) }

// Permit changes whether a user may read the key of its name. That takes a role with the permission, and the user's
// membership in that role. For even users the permission changes, and for odd ones the membership.
func (c *Client) Permit(ctx context.Context, user int, allowed bool) error {
	auth, name := etcdserverpb.NewAuthClient(c.conn), userName(user)
	permission := func(grant bool) (err error) {
		if grant {
			_, err = auth.RoleGrantPermission(ctx, &etcdserverpb.AuthRoleGrantPermissionRequest{
				Name: name, Perm: &authpb.Permission{Key: []byte(name)}, // the zero type is READ
			})
		} else {
			_, err = auth.RoleRevokePermission(ctx, &etcdserverpb.AuthRoleRevokePermissionRequest{Role: name, Key: []byte(name)})
		}
		return err
	}
	membership := func(grant bool) (err error) {
		if grant {
			_, err = auth.UserGrantRole(ctx, &etcdserverpb.AuthUserGrantRoleRequest{User: name, Role: name})
		} else {
			_, err = auth.UserRevokeRole(ctx, &etcdserverpb.AuthUserRevokeRoleRequest{Name: name, Role: name})
		}
		return err
	}
	change, constant := permission, membership
	if user%2 == 1 {
		change, constant = membership, permission
	}
	if _, created := c.target.users.Load(user); !created {
		err := addUser(ctx, auth, name, c.target.access.Secret)
		if err == nil {
			err = constant(true)
		}
		if err != nil { // these steps alone permit nothing
			return fmt.Errorf("create %s: %w: %w", name, err, target.ErrNotApplied)
		}
		c.target.users.Store(user, true)
	}
	err := change(allowed)
	if err == nil || says(err, rpctypes.ErrPermissionNotGranted, rpctypes.ErrRoleNotGranted) {
		return nil // in the second case, the member has applied the revocation and found nothing to revoke
	}
	return classify(err)
}

// Try reads a user's key as that user. Logins and linearizable reads are checked once the member has caught up
// (etcdserver/v3_server.go).
func (c *Client) Try(ctx context.Context, user int) (allowed bool, err error) {
	name := userName(user)
	_, err = c.kv.Range(as(ctx, name), &etcdserverpb.RangeRequest{Key: []byte(name)})
	if says(err, rpctypes.ErrPermissionDenied, rpctypes.ErrAuthFailed) {
		return false, nil
	}
	return err == nil, err
}
