%% escript busy_statem.erl EVENTS CALLERS...: prints the CPU time for each event in microseconds, for each number of callers.
%%! +S 1 +sbwt none +sbwtdcpu none +sbwtdio none
%%
%% The account of burst_bench.ts as a gen_statem, which postpones deposits while it saves.
-module(busy_statem).
-mode(compile).
-behaviour(gen_statem).
-export([main/1, init/1, callback_mode/0, idle/3, saving/3]).

main([Events | Sizes]) ->
    [measure(list_to_integer(Events), list_to_integer(Size)) || Size <- Sizes].

measure(Events, Callers) ->
    {Before, _} = statistics(runtime),
    [burst(Callers) || _ <- lists:seq(1, Events div Callers)],
    {After, _} = statistics(runtime),
    io:format("~f~n", [(After - Before) * 1000 / Events]).

burst(Callers) ->
    {ok, Account} = gen_statem:start(?MODULE, [], []),
    Requests = [gen_statem:send_request(Account, deposit) || _ <- lists:seq(1, Callers)],
    Expected = [{reply, N} || N <- lists:seq(1, Callers)],
    Expected = [gen_statem:wait_response(Request, infinity) || Request <- Requests],
    gen_statem:stop(Account).

callback_mode() -> state_functions.

init([]) -> {ok, idle, 0}.

idle({call, From}, deposit, Sum) ->
    Self = self(),
    spawn(fun() -> Self ! {saved, From} end),
    {next_state, saving, Sum + 1}.

saving({call, _}, deposit, _) -> {keep_state_and_data, postpone};
saving(info, {saved, From}, Sum) -> {next_state, idle, Sum, {reply, From, Sum}}.
