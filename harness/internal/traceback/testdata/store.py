import asyncio, sys, traceback
def check():
    e = AssertionError("the log has a gap" + ("\nexpected 7, got 9" if sys.argv[1] == "lines" else ""))
    if sys.argv[1] == "note":
        e.add_note("while applying entry 7")
    raise e
async def replicate():
    check()
async def wrap():
    try:
        check()
    except AssertionError as e:
        raise RuntimeError("cannot apply") from e
async def main(*fs):
    async with asyncio.TaskGroup() as tasks:
        for f in fs: tasks.create_task(f())
async def nested():
    await main(replicate)
k = sys.argv[1]
if k == "group": asyncio.run(main(replicate, wrap))
if k == "nested": asyncio.run(main(nested))
if k == "chain": asyncio.run(main(wrap))
if k == "plain": raise ExceptionGroup("two", [ValueError("a"), KeyError("b")])
if k == "after":
    try: asyncio.run(main(replicate))
    except Exception as e: raise RuntimeError("stop") from e
check()
