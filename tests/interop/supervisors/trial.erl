%% Reads scripts from its input, plays each on OTP's supervisor, and prints one line with the traces of its steps.
%% See ../supervisors_test.ts.
-module(trial).

-export([main/0, init/1, worker/1, work/1]).

main() ->
  process_flag(trap_exit, true),
  ets:new(t, [named_table, public]), register(trial, self()),
  logger:add_primary_filter(trial, {fun gave_up/2, []}),
  serve(io:read('')).

serve({ok, [Target, Steps]}) ->
  ets:delete_all_objects(t),
  io:format("~s~n", [lists:join(",", [run(Target, Step) || Step <- Steps])]),
  serve(io:read(''));
serve(_) -> halt().

run(Target, [Verb, Parent, Spec = [Id | _]]) ->
  [catch stop_oldest_first(Id) || Target == node, Verb == stop, length(Spec) == 3],
  catch step(Verb, Parent, Id, Spec),
  Trace = settle(0),
  [age(S) || S <- named($s) ++ [root], whereis(S) /= undefined],
  [remember(S) || Target == node, S <- named($s) ++ [root], whereis(S) /= undefined],
  lists:join(" ", Trace ++ ["|"] ++ [atom_to_list(W) || W <- named($w)]).

step(boot, _, _, Spec) -> #{start := {M, F, A}} = child(Spec), apply(M, F, A);
step('end', _, _, _) -> gen_server:stop(root);
step(jam, _, Id, _) -> ets:update_counter(t, {jam, Id}, 1, {x, 0});
step(add, S, _, Spec) -> supervisor:start_child(S, child(Spec));
step(stop, S, Id, _) -> supervisor:terminate_child(S, Id), supervisor:delete_child(S, Id);
step(restart, S, Id, _) -> supervisor:terminate_child(S, Id), supervisor:restart_child(S, Id);
step(How, _, Id, _) -> Ref = monitor(process, Id), catch (Id ! How), receive {_, Ref, _, _, _} -> ok end.

child([Id, Kind]) -> #{id => Id, restart => Kind, start => {trial, worker, [Id]}};
child([Id, Kind, Rules]) ->
  #{id => Id, restart => Kind, type => supervisor, start => {supervisor, start_link, [{local, Id}, trial, [Id | Rules]]}}.

init([Id, Strategy, Restarts, Seconds, Specs]) ->
  Children = case ets:lookup(t, Id) of [{_, Kept}] -> Kept; [] -> [child(S) || S <- Specs] end,
  {ok, {{Strategy, Restarts, Seconds}, Children}}.

worker(Id) ->
  case ets:lookup(t, {jam, Id}) of
    [{Key, N}] when N > 0 -> ets:insert(t, {Key, N - 1}), note(failure(), Id), {error, jammed};
    _ -> proc_lib:start_link(trial, work, [Id])
  end.

%% The sign for a failed start, which says whether the supervisor itself is still starting.
failure() ->
  {_, Stack} = process_info(self(), current_stacktrace),
  case lists:keymember(init_children, 2, Stack) of true -> $?; false -> $! end.

work(Id) ->
  process_flag(trap_exit, true), register(Id, self()), note($+, Id), proc_lib:init_ack({ok, self()}),
  Why = receive crash -> crashed; finish -> normal; {'EXIT', _, Reason} -> Reason end,
  note($-, Id), exit(Why).

gave_up(#{msg := {report, #{label := {supervisor, shutdown}}}}, _) ->
  note($^, element(2, process_info(self(), registered_name))), stop;
gave_up(_, _) -> stop.

note(Sign, Id) -> trial ! {note, [Sign | atom_to_list(Id)]}.

named(Letter) -> lists:sort([N || N <- registered(), [L, D | _] <- [atom_to_list(N)], L == Letter, D =< $9]).

%% A step is over once all supervisors have answered three times without news.
settle(3) -> [];
settle(Quiet) ->
  receive {note, Note} -> [Note | settle(0)]; _ -> settle(0)
  after 0 -> [catch sys:get_state(S) || S <- named($s) ++ [root]], settle(Quiet + 1) end.

%% OTP's clock can't be set. The times of restarts are the only list of integers in a supervisor's state.
age(S) ->
  Older = fun([T | _] = Times) when is_integer(T) -> [Time - ?STEP_S || Time <- Times]; (Field) -> Field end,
  sys:replace_state(S, fun(State) -> list_to_tuple(lists:map(Older, tuple_to_list(State))) end).

%% A node forgets finished actors, and restarts a supervisor with its current actors, except the temporary ones.
remember(S) ->
  [supervisor:delete_child(S, Id) || {Id, undefined, _, _} <- supervisor:which_children(S)],
  Specs = [supervisor:get_childspec(S, Id) || {Id, _, _, _} <- lists:reverse(supervisor:which_children(S))],
  ets:insert(t, {S, [Spec || {ok, Spec = #{restart := Kind}} <- Specs, Kind /= temporary]}).

stop_oldest_first(S) ->
  [supervisor:terminate_child(S, Id) || {Id, _, _, _} <- lists:reverse(supervisor:which_children(S))].
