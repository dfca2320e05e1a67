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
	char *const good[] = { sh, c, message, NULL }, *const bad[] = { nothing, NULL },
		    *const changes[] = { kubeconfig, gone, NULL };
	struct err err = ERR_INIT;
	struct browse_process child;
	int status = 0;

	setenv("PS1", "mine", 1);
	setenv("KUBECONFIG", "/of/the/user", 1);
	setenv("GONE", "", 1);
	CHECK_INT(browse_process_start(good, changes, &child, &err), 0);
	while (!browse_process_ended(&child, &status))
		poll(NULL, 0, 20);
	CHECK_INT(status, 3);
	CHECK_INT(browse_process_start(bad, changes, &child, &err), -1);
	CHECK_ERR(err, ERR_REMOTE, nothing);
}

TESTS(TEST(test_command))
