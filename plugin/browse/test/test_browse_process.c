/*
 * test_browse_process: the command of a browse.
 */
#include "base/test/check.h"
#include "plugin/browse/browse.h"

#include <poll.h>
#include <stdlib.h>

/* A command has the user's own prompt, if it is a shell; and its exit status is ours. */
static void test_command(void)
{
	char sh[] = "sh", c[] = "-c",
	     message[] =
		     "[ \"$KUBECONFIG\" = /k ] && [ \"$PS1\" = mine ] && [ -z \"${GONE+x}\" ] && "
		     "exit 3";
	char nothing[] = "/nothing/is/here", kubeconfig[] = "KUBECONFIG=/k", gone[] = "GONE";
	const char *const good[] = { sh, c, message, NULL }, *const bad[] = { nothing, NULL },
			  *const changes[] = { kubeconfig, gone, NULL };
	struct err err = ERR_INIT;
	struct child child;

	setenv("PS1", "mine", 1);
	setenv("KUBECONFIG", "/of/the/user", 1);
	setenv("GONE", "", 1);
	CHECK_INT(browse_command_start(good, changes, &child, &err), 0);
	while (!child_ended(&child))
		poll(NULL, 0, 20);
	CHECK_INT(child.status, 3);
	CHECK_INT(browse_command_start(bad, changes, &child, &err), -1);
	CHECK_ERR(err, ERR_REMOTE, nothing);
}

TESTS(TEST(test_command))
